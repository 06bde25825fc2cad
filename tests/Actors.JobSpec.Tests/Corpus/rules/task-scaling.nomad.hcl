job "app" {
  group "web" {
    scaling {
      type = "cluster"
      max  = 3
    }
    task "main" {
      driver = "docker"
      config {
        image = "app:1"
      }
      scaling "cpu" {
        min = 2000
        max = 1000
      }
      scaling "disk" {
        max = 1000
      }
    }
  }
}
