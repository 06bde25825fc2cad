job "shop" {
  group "web" {
    count = 1
    meta = {
      "after" = "db"
    }
    update {
      max_parallel      = 1
      canary            = 1
      min_healthy_time  = "2s"
      healthy_deadline  = "5m0s"
      progress_deadline = "6m0s"
      auto_revert       = true
      auto_promote      = true
    }
    network {
      mode = "bridge"
      port "tcp_8080" {
        to = 8080
      }
    }
    service {
      name     = "shop-web"
      provider = "nomad"
      port     = "tcp_8080"
      meta {
        hostnames = "web"
        ingress   = "http://:18080"
      }
      check {
        type     = "tcp"
        interval = "2s"
        timeout  = "2s"
      }
    }
    task "web" {
      driver       = "docker"
      kill_timeout = "10s"
      config {
        image             = "web"
        init              = true
        memory_hard_limit = 4096
      }
      env {
        GREETING = "Hello"
      }
      meta {
        build = "compose.yaml#web"
      }
      resources {
        memory = 256
      }
      template {
        destination = "secrets/compose.env"
        data = <<EOT
{{ with nomadVar "nomad/jobs/shop/web" }}
DATABASE_URL={{ .DATABASE_URL | toJSON }}
{{ end }}
EOT
        change_mode          = "noop"
        env                  = true
        error_on_missing_key = true
      }
    }
  }
  group "db" {
    count = 1
    update {
      max_parallel      = 1
      min_healthy_time  = "2s"
      healthy_deadline  = "7m0s"
      progress_deadline = "8m0s"
      auto_revert       = true
    }
    volume "shop--db-data" {
      type   = "host"
      source = "shop--db-data"
    }
    network {
      mode = "bridge"
      port "tcp_8080" {
        to = 8080
      }
    }
    service {
      name     = "shop-db"
      provider = "consul"
      port     = "tcp_8080"
      meta {
        hostnames = "db"
      }
      check {
        name     = "healthcheck"
        type     = "script"
        command  = "/bin/sh"
        args     = ["-c", "eval \"$COMPOSE_HEALTHCHECK\""]
        interval = "1s"
        timeout  = "20s"
        check_restart {
          limit = 5
          grace = "2m0s"
        }
        task                     = "db"
        failures_before_critical = 5
      }
    }
    task "db" {
      driver       = "docker"
      kill_timeout = "10s"
      config {
        args              = ["sh", "-c", "mkdir /data/lock || touch /data/overlap; echo \"$${COMPOSE_DOLLAR}{EDITION}\" >> /data/starts; trap 'sleep 1; rmdir /data/lock; exit' TERM; httpd -f -p 8080 -h /data & wait"]
        image             = "localhost:4646/default/box"
        init              = true
        memory_hard_limit = 4096
      }
      env {
        COMPOSE_DOLLAR = "$"
        EDITION        = "first"
      }
      resources {
        memory = 256
      }
      template {
        destination = "secrets/compose.env"
        data = <<EOT
{{ with nomadVar "nomad/jobs/shop/db" }}
COMPOSE_HEALTHCHECK={{ .COMPOSE_HEALTHCHECK | toJSON }}
DB_PASSWORD={{ .DB_PASSWORD | toJSON }}
{{ end }}
EOT
        change_mode          = "noop"
        env                  = true
        error_on_missing_key = true
      }
      volume_mount {
        volume      = "shop--db-data"
        destination = "/data"
      }
    }
  }
}
