job "gpus" {
  type = "system"
  constraint {
    attribute = "${meta.gpu}"
    value     = "yes"
  }
  group "g" {
    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/true"
      }
    }
  }
}
