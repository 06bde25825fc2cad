dashboard = "http://:18888"

service "shop" {
  address = "http://:8080"
}

environment "staging" {
  dashboard = "http://:18889"

  # The user is "guest", and the password "only-a-sample".
  login = ["guest:$2y$10$VlFnXteF0KMf0Nks6OquU..6RZHbJXXtJp7FiPNodCKjfy7ddUNlC"]

  service "shop" {
    address = "http://:8081"
  }
}
