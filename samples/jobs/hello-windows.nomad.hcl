# A small service for Windows nodes: it writes a line to its log every second. It needs nothing but cmd.exe.
#
#   pbm run hello-windows.nomad.hcl
#   pbm job status hello
#   pbm alloc logs -f <allocation>

variable "greeting" {
  type    = string
  default = "Hello from Actors"
}

job "hello" {
  type = "service"

  group "hello" {
    count = 1

    task "hello" {
      driver = "raw_exec"

      config {
        command = "cmd.exe"
        args    = ["/c", "for /l %i in (1,1,2000000000) do @(echo %GREETING%, line %i& ping -n 2 127.0.0.1 >nul)"]
      }

      env {
        GREETING = var.greeting
      }

      resources {
        cpu    = 50
        memory = 32
      }

      kill_timeout = "2s"
    }

    update {
      min_healthy_time = "1s"
      healthy_deadline = "1m"
    }
  }
}
