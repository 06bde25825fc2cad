job "shop" {
  group "store" {
    count = 1
    update {
      max_parallel      = 1
      min_healthy_time  = "2s"
      healthy_deadline  = "5m0s"
      progress_deadline = "6m0s"
      auto_revert       = true
    }
    network {
      mode = "bridge"
    }
    task "store" {
      driver       = "docker"
      kill_timeout = "10s"
      config {
        args              = ["sh", "-c", "mkdir /www && echo schema > /www/version && httpd -f -p 7000 -h /www"]
        image             = "localhost:4646/default/listener"
        init              = true
        memory_hard_limit = 4096
      }
      resources {
        memory = 256
      }
    }
  }
  group "api" {
    count = 1
    meta = {
      "after" = "store"
    }
    update {
      max_parallel      = 1
      min_healthy_time  = "2s"
      healthy_deadline  = "5m0s"
      progress_deadline = "6m0s"
      auto_revert       = true
    }
    volume "shop--state" {
      type   = "host"
      source = "shop--state"
    }
    network {
      mode = "bridge"
    }
    task "migrate" {
      driver       = "docker"
      kill_timeout = "10s"
      lifecycle {
        hook = "prestart"
      }
      config {
        args              = ["sh", "-c", "wget -qO- \"$STORE_HOST:$((7 * 1000))/version\" >> /state/log && echo \"$ADMIN_TOKEN\" >> /state/log"]
        image             = "localhost:4646/default/box"
        memory_hard_limit = 4096
      }
      env {
        STORE_HOST = "store"
      }
      restart {
        attempts = 0
        mode     = "fail"
      }
      resources {
        memory = 256
      }
      template {
        destination = "secrets/compose.env"
        data = <<EOT
{{ with nomadVar "nomad/jobs/shop/api/migrate" }}
ADMIN_TOKEN={{ .ADMIN_TOKEN | toJSON }}
{{ end }}
EOT
        change_mode          = "noop"
        env                  = true
        error_on_missing_key = true
      }
      volume_mount {
        volume      = "shop--state"
        destination = "/state"
      }
    }
    task "api" {
      driver       = "docker"
      kill_timeout = "10s"
      config {
        args              = ["sh", "-c", "cat /state/log && exec sleep 1d"]
        image             = "localhost:4646/default/box"
        init              = true
        memory_hard_limit = 4096
      }
      resources {
        memory = 256
      }
      volume_mount {
        volume      = "shop--state"
        destination = "/state"
        read_only   = true
      }
    }
  }
}
