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
        to = 8080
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
      driver = "docker"
      config {
        image = "localhost:4646/default/shop-shop:latest@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
        ports = ["http"]
      }
      env {
        ASPNETCORE_HTTP_PORTS = "8080"
      }
      meta {
        build = "shop/shop.csproj"
      }
      resources {
        memory = 300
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
        to = 8080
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
      driver = "docker"
      config {
        image = "localhost:4646/default/shop-web:latest@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
        ports = ["http"]
      }
      env {
        A                                   = "$${NOMAD_ALLOC_ID}"
        ASPNETCORE_FORWARDEDHEADERS_ENABLED = "true"
        ASPNETCORE_HTTP_PORTS               = "8080"
      }
      meta {
        build = "web/web.csproj"
      }
      resources {
        memory = 400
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
      driver = "docker"
      config {
        image = "localhost:4646/default/shop-worker:latest@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
      }
      meta {
        build = "worker/worker.csproj"
      }
      resources {
        memory = 300
      }
    }
  }
}
