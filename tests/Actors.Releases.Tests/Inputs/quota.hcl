name = "small"
limit {
  region_limit {
    cpu        = 100
    memory_max = 200
  }
  variables_limit = 10
}
