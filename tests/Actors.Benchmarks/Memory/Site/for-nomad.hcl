variable "release" {}
variable "database" {}

job "site" {
  update {
    min_healthy_time = "1s"
  }

  group "web" {
    count = 2
    network {
      port "http" { to = 8080 }
    }
    service {
      name     = "web"
      port     = "http"
      provider = "nomad"
      tags     = ["traefik.http.routers.web.rule=Host(`site.test`)", "traefik.http.routers.web.tls=true"]
    }
    task "web" {
      driver = "docker"
      env {
        DATABASE   = var.database
        PGPASSWORD = "only-for-tests"
      }
      template {
        data        = "release ${var.release}"
        destination = "local/index.html"
      }
      config {
        image   = "web:1"
        ports   = ["http"]
        volumes = ["local:/www"]
      }
    }
  }

  group "db" {
    constraint {
      attribute = "${attr.unique.hostname}"
      value     = "a"
    }
    task "db" {
      driver = "docker"
      env {
        POSTGRES_PASSWORD = "only-for-tests"
      }
      config {
        image        = "postgres:MAJOR"
        network_mode = "host"
      }
    }
  }
}
