job "app" {
  group "web" {
    task "main" {
      driver = "raw_exec"
      csi_plugin {
        id                     = "x"
        type                   = "node"
        stage_publish_base_dir = "/csi/volumes"
      }
    }
    task "beside" {
      driver = "raw_exec"
      csi_plugin {
        id                     = "y"
        type                   = "node"
        stage_publish_base_dir = "/csi-volumes"
      }
    }
  }
}
