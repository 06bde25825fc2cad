name  = "shop"
owner = "ann"
