job "resize" {
  type = "batch"
  parameterized { meta_optional = ["size", "format"] }
  group "g" {
    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "for key in size format; do echo NOMAD_META_$key=$(printenv NOMAD_META_$key || echo unset); done >local/output"]
      }
    }
  }
}
