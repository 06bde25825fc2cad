# Saved in Latin-1: Grüße
path  = "app/settings"
owner = "ann"
items {
  mode = "fast"
}
