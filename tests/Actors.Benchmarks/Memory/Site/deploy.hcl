service "web" {
  address = "https://site.test"
}
