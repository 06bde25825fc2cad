variable "release" { default = "1" }

job "web" {
  group "web" {
    update {
      canary           = 1
      min_healthy_time = "100ms"
    }
    scaling { max = 3 }
    network {
      port "http" {}
    }
    service {
      name     = "web"
      provider = "nomad"
      port     = "http"
      check {
        type     = "tcp"
        interval = "1s"
        timeout  = "5s"
      }
    }
    task "web" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "echo release ${var.release} | tee local/index.html; exec busybox httpd -f -h local -p $NOMAD_PORT_http"]
      }
      action "greet" {
        command = "/bin/echo"
        args    = ["greetings"]
      }
      resources {
        cpu    = 20
        memory = 32
      }
    }
  }
}
