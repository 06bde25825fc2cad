job "shop" {
  group "reader" {
    count = 1
    update {
      max_parallel      = 1
      min_healthy_time  = "2s"
      healthy_deadline  = "5m0s"
      progress_deadline = "6m0s"
      auto_revert       = true
    }
    volume "shop--uploads" {
      type   = "host"
      source = "shop--uploads"
    }
    network {
      mode = "bridge"
    }
    task "reader" {
      driver       = "docker"
      user         = "1000"
      kill_timeout = "10s"
      config {
        args              = ["--name", "two words", "--password", "$${COMPOSE_ARGUMENT_1}", "$${COMPOSE_DOLLAR}{HOME}"]
        entrypoint        = ["/start.sh"]
        image             = "localhost:4646/default/box"
        init              = true
        memory_hard_limit = 4096
        volumes           = ["secrets/file_start_sh:/start.sh:ro", "local/mount-2:/site:ro", "local/mount-3/logo.bin:/logo.bin:ro", "secrets/file_license:/run/secrets/license:ro", "secrets/file_api:/run/secrets/api.txt:ro", "local/mount-6:/etc/page.tmpl:ro"]
        work_dir          = "/site"
      }
      env {
        COLOUR         = "blue"
        COMPOSE_DOLLAR = "$"
        LEVEL          = "environment"
      }
      resources {
        memory = 256
      }
      template {
        destination = "secrets/compose.env"
        data = <<EOT
{{ with nomadVar "nomad/jobs/shop/reader" }}
COMPOSE_ARGUMENT_1={{ .COMPOSE_ARGUMENT_1 | toJSON }}
SMTP_PASSWORD={{ .SMTP_PASSWORD | toJSON }}
{{ end }}
EOT
        change_mode          = "noop"
        env                  = true
        error_on_missing_key = true
      }
      template {
        destination          = "secrets/file_start_sh"
        data                 = "{{ with nomadVar \"nomad/jobs/shop/reader\" }}{{ .file_start_sh }}{{ end }}"
        change_mode          = "noop"
        perms                = "0755"
        error_on_missing_key = true
      }
      template {
        destination          = "secrets/file_license"
        data                 = "{{ with nomadVar \"nomad/jobs/shop/reader\" }}{{ .file_license }}{{ end }}"
        change_mode          = "noop"
        error_on_missing_key = true
      }
      template {
        destination          = "secrets/file_api"
        data                 = "{{ with nomadVar \"nomad/jobs/shop/reader\" }}{{ .file_api }}{{ end }}"
        change_mode          = "noop"
        perms                = "0444"
        error_on_missing_key = true
      }
      template {
        destination = "local/mount-6"
        data = <<EOT
{{ "{{" }} .Title }} costs $5
EOT
      }
      volume_mount {
        volume      = "shop--uploads"
        destination = "/uploads"
      }
    }
  }
}
