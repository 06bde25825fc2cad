job "shop" {
  group "postgres" {
    count = 1
    update {
      min_healthy_time  = "2s"
      progress_deadline = "0s"
      auto_revert       = true
    }
    volume "data" {
      type            = "host"
      source          = "shop-data"
      access_mode     = "single-node-single-writer"
      attachment_mode = "file-system"
    }
    network {
      mode = "bridge"
      port "tcp" {
        to = 5432
      }
    }
    service {
      name     = "shop-postgres"
      provider = "nomad"
      port     = "tcp"
      meta {
        hostnames = "postgres"
      }
      check {
        type     = "tcp"
        interval = "2s"
        timeout  = "2s"
      }
    }
    task "postgres" {
      driver = "docker"
      config {
        image = "docker.io/library/postgres:17"
      }
      env {
        POSTGRES_HOST_AUTH_METHOD = "scram-sha-256"
        POSTGRES_INITDB_ARGS      = "--auth-host=scram-sha-256 --auth-local=scram-sha-256"
        POSTGRES_USER             = "postgres"
      }
      resources {
        memory = 512
      }
      template {
        destination = "secrets/aspire.env"
        data = <<EOT
{{ with nomadVar "nomad/jobs/shop" }}
POSTGRES_PASSWORD={{ .postgres_password | toJSON }}
{{ end }}
EOT
        change_mode          = "restart"
        splay                = "5s"
        perms                = "0644"
        env                  = true
        error_on_missing_key = true
      }
      volume_mount {
        volume      = "data"
        destination = "/data"
      }
    }
    task "postgres-databases" {
      driver = "docker"
      lifecycle {
        hook = "poststart"
      }
      config {
        args       = ["-c", "until pg_isready --quiet; do sleep 0.2; done; psql --set ON_ERROR_STOP=1 --file /local/databases.sql"]
        entrypoint = ["sh"]
        image      = "docker.io/library/postgres:17"
      }
      env {
        PGDATABASE = "postgres"
        PGHOST     = "127.0.0.1"
        PGPORT     = "5432"
        PGUSER     = "postgres"
      }
      resources {
        cpu    = 10
        memory = 32
      }
      template {
        destination = "secrets/aspire.env"
        data = <<EOT
{{ with nomadVar "nomad/jobs/shop" }}
PGPASSWORD={{ .postgres_password | toJSON }}
{{ end }}
EOT
        change_mode          = "restart"
        splay                = "5s"
        perms                = "0644"
        env                  = true
        error_on_missing_key = true
      }
      template {
        destination = "local/databases.sql"
        data = <<EOT
SELECT NOT EXISTS (SELECT FROM pg_database WHERE datname = 'orders') AS missing \gset
\if :missing
CREATE DATABASE "orders"
;
\endif
EOT
        change_mode          = "restart"
        splay                = "5s"
        perms                = "0644"
        error_on_missing_key = false
      }
    }
  }
  group "migrate" {
    count = 1
    meta = {
      "after" = "postgres"
    }
    update {
      min_healthy_time  = "2s"
      progress_deadline = "0s"
      auto_revert       = true
    }
    network {
      mode = "bridge"
    }
    task "migrate" {
      driver = "docker"
      lifecycle {
        hook = "prestart"
      }
      config {
        image = "localhost:4646/default/shop-migrate:latest"
      }
      env {
        OTEL_DOTNET_EXPERIMENTAL_OTLP_RETRY = "in_memory"
      }
      meta {
        build = "../migrate/migrate.csproj"
      }
      resources {
        memory = 512
      }
    }
    task "migrate-done" {
      driver      = "docker"
      kill_signal = "SIGKILL"
      config {
        args       = ["2147483647"]
        entrypoint = ["sleep"]
        image      = "localhost:4646/default/shop-migrate:latest"
      }
      meta {
        build = "../migrate/migrate.csproj"
      }
      resources {
        cpu    = 10
        memory = 32
      }
    }
  }
  group "api" {
    count = 1
    update {
      max_parallel      = 1
      canary            = 1
      min_healthy_time  = "2s"
      progress_deadline = "0s"
      auto_revert       = true
      auto_promote      = true
    }
    network {
      mode = "bridge"
      port "http" {
        to = 8080
      }
    }
    service {
      name     = "shop-api"
      provider = "nomad"
      port     = "http"
      meta {
        hostnames = "api"
        ingress   = "http://:80"
      }
      check {
        name     = "liveness"
        type     = "http"
        path     = "/alive"
        interval = "5s"
        timeout  = "1s"
        check_restart {
          limit = 3
          grace = "5s"
        }
      }
    }
    task "api" {
      driver = "docker"
      config {
        image = "localhost:4646/default/shop-api:latest"
      }
      env {
        ASPNETCORE_FORWARDEDHEADERS_ENABLED = "true"
        HTTP_PORTS                          = "8080"
        ORDERS_DATABASENAME                 = "orders"
        ORDERS_HOST                         = "postgres"
        ORDERS_JDBCCONNECTIONSTRING         = "jdbc:postgresql://postgres:5432/orders"
        ORDERS_PORT                         = "5432"
        ORDERS_USERNAME                     = "postgres"
        OTEL_DOTNET_EXPERIMENTAL_OTLP_RETRY = "in_memory"
      }
      meta {
        build = "../api/api.csproj"
      }
      resources {
        memory = 512
      }
      template {
        destination = "secrets/aspire.env"
        data = <<EOT
{{ with nomadVar "nomad/jobs/shop" }}
ConnectionStrings__orders={{ printf "Host=postgres;Port=5432;Username=postgres;Password=%s;Database=orders" .postgres_password | toJSON }}
ORDERS_PASSWORD={{ .postgres_password | toJSON }}
ORDERS_URI={{ printf "postgresql://postgres:%s@postgres:5432/orders" .postgres_password_uri | toJSON }}
{{ end }}
EOT
        change_mode          = "restart"
        splay                = "5s"
        perms                = "0644"
        env                  = true
        error_on_missing_key = true
      }
    }
  }
  group "web" {
    count = 2
    meta = {
      "after" = "migrate"
    }
    update {
      max_parallel      = 2
      canary            = 2
      min_healthy_time  = "2s"
      progress_deadline = "0s"
      auto_revert       = true
      auto_promote      = true
    }
    network {
      mode = "bridge"
      port "http" {
        to = 8080
      }
    }
    service {
      name     = "shop-web"
      provider = "nomad"
      port     = "http"
      meta {
        hostnames = "web"
        ingress   = "https://shop.example.com"
      }
      check {
        type     = "tcp"
        interval = "2s"
        timeout  = "2s"
      }
    }
    task "web" {
      driver = "docker"
      config {
        image = "localhost:4646/default/shop-web:latest"
      }
      env {
        API_HTTP                            = "http://api:8080"
        API_HTTPS                           = "http://api:8080"
        ASPNETCORE_FORWARDEDHEADERS_ENABLED = "true"
        HTTP_PORTS                          = "8080"
        OTEL_DOTNET_EXPERIMENTAL_OTLP_RETRY = "in_memory"
        services__api__http__0              = "http://api:8080"
      }
      meta {
        build = "../web/web.csproj"
      }
      resources {
        memory = 512
      }
    }
  }
  group "mail" {
    count = 1
    update {
      min_healthy_time  = "2s"
      progress_deadline = "0s"
      auto_revert       = true
    }
    network {
      mode = "bridge"
      port "smtp" {
        to = 2525
      }
      port "https" {
        to = 443
      }
    }
    service {
      name     = "shop-mail"
      provider = "nomad"
      port     = "smtp"
      meta {
        hostnames        = "mail"
        ingress          = "tcp://:25"
        ingress_protocol = "tcp"
      }
      check {
        type     = "tcp"
        interval = "2s"
        timeout  = "2s"
      }
    }
    service {
      name     = "shop-mail-https"
      provider = "nomad"
      port     = "https"
      meta {
        hostnames = "mail"
      }
      check {
        type     = "tcp"
        port     = "smtp"
        interval = "2s"
        timeout  = "2s"
      }
    }
    task "mail" {
      driver = "docker"
      config {
        image = "mail:latest"
      }
      resources {
        memory = 512
      }
    }
  }
}
