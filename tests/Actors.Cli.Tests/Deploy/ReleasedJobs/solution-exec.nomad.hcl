job "shop" {
  constraint {
    attribute = "$${attr.cpu.arch}"
    operator  = "="
    value     = "amd64"
  }
  group "shop" {
    count = 2
    update {
      max_parallel      = 2
      canary            = 2
      min_healthy_time  = "1s"
      healthy_deadline  = "2m0s"
      progress_deadline = "3m0s"
      auto_revert       = true
      auto_promote      = true
    }
    network {
      port "http" {
      }
    }
    service {
      name     = "shop"
      provider = "nomad"
      port     = "http"
      check {
        type     = "tcp"
        interval = "2s"
        timeout  = "2s"
      }
    }
    task "shop" {
      driver = "exec"
      config {
        command  = "$${NOMAD_TASK_DIR}/app/shop"
        work_dir = "$${NOMAD_TASK_DIR}/app"
      }
      env {
        ASPNETCORE_HTTP_PORTS = "$${NOMAD_PORT_http}"
      }
      meta {
        build = "shop/shop.csproj"
      }
      resources {
        memory = 300
      }
      artifact {
        source      = "http://localhost:4646/v2/default/shop-shop/blobs/sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa?archive=tar.gz"
        destination = "local/app"
      }
    }
  }
  group "web" {
    count = 3
    update {
      max_parallel      = 3
      canary            = 3
      min_healthy_time  = "1s"
      healthy_deadline  = "2m0s"
      progress_deadline = "3m0s"
      auto_revert       = true
      auto_promote      = true
    }
    network {
      port "http" {
      }
    }
    service {
      name     = "shop-web"
      provider = "nomad"
      port     = "http"
      meta {
        ingress = "https://shop.example.com"
      }
      check {
        type     = "http"
        path     = "/health"
        interval = "2s"
        timeout  = "2s"
      }
    }
    task "web" {
      driver = "exec"
      config {
        command  = "$${NOMAD_TASK_DIR}/app/web"
        work_dir = "$${NOMAD_TASK_DIR}/app"
      }
      env {
        A                                   = "$${NOMAD_ALLOC_ID}"
        ASPNETCORE_FORWARDEDHEADERS_ENABLED = "true"
        ASPNETCORE_HTTP_PORTS               = "$${NOMAD_PORT_http}"
      }
      meta {
        build = "web/web.csproj"
      }
      resources {
        memory = 400
      }
      artifact {
        source      = "http://localhost:4646/v2/default/shop-web/blobs/sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa?archive=tar.gz"
        destination = "local/app"
      }
      template {
        destination = "secrets/app.env"
        data = <<EOT
{{ with nomadVar "nomad/jobs/shop" }}
ConnectionStrings__Shop={{ .ConnectionStrings__Shop | toJSON }}
{{ end }}
EOT
        env                  = true
        error_on_missing_key = true
      }
    }
  }
  group "worker" {
    count = 1
    update {
      min_healthy_time  = "2s"
      healthy_deadline  = "2m0s"
      progress_deadline = "3m0s"
      auto_revert       = true
    }
    task "worker" {
      driver = "exec"
      config {
        command  = "$${NOMAD_TASK_DIR}/app/worker"
        work_dir = "$${NOMAD_TASK_DIR}/app"
      }
      meta {
        build = "worker/worker.csproj"
      }
      resources {
        memory = 300
      }
      artifact {
        source      = "http://localhost:4646/v2/default/shop-worker/blobs/sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa?archive=tar.gz"
        destination = "local/app"
      }
    }
  }
}
