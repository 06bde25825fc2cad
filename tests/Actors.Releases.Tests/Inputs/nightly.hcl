job "nightly" {
  type = "batch"
  periodic { crons = ["0 3 29 2 *"] }
  group "g" {
    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/true"
      }
    }
  }
}
