job "report" {
  type = "batch"
  parameterized {}
  group "report" {
    task "report" {
      driver = "raw_exec"
      config { command = "/bin/true" }
      resources {
        cpu    = 20
        memory = 16
      }
    }
  }
}
