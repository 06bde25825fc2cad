job "centuries" {
  type = "batch"
  group "g" {
    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/true"
      }
      kill_timeout = "2000000h"
    }
  }
}
