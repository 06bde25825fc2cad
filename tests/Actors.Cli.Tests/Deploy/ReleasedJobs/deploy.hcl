service "web" {
  address = "https://shop.example.com"
  health  = "/health"
  count   = 3
  memory  = 400
  secrets = ["ConnectionStrings__Shop"]

  env {
    A = "${NOMAD_ALLOC_ID}"
  }
}
