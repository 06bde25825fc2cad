job "shop" {
  group "web" {
    task "web" {
      driver = "raw_exec"
      config {
        command = "/bin/true"
      }
      template {
        destination = "local/app.env"
        env         = true
        data        = <<-EOT
          OPTIONS={"mode":"fast"}
          KEPT='{"mode":"fast"}'
        EOT
      }
    }
  }
}
