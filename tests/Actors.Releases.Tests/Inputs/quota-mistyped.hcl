name = "none"
limit {
  region_limit { memroy = 100 }
}
