job "app" {
  group "db" {
    disconnect { stop_on_client_after = "2m" }
    volume "data" {
      type            = "csi"
      source          = "db"
      access_mode     = "single-node-writer"
      attachment_mode = "file-system"
    }
    task "main" {
      driver = "raw_exec"
      meta { postgres_standby = true }
    }
  }
  group "web" {
    disconnect { stop_on_client_after = "2m" }
    volume "data" {
      type            = "csi"
      source          = "uploads"
      access_mode     = "multi-node-multi-writer"
      attachment_mode = "file-system"
    }
    task "main" { driver = "raw_exec" }
  }
}
