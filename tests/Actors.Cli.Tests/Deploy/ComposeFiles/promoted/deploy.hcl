environment "staging" {
  service "worker" { env = { PLACE = "staging" } }
}
