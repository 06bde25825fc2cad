service "counters" {
  count = 3
}
