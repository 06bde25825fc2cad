job "web" {
  constraint {
    attribute = "${attr.consul.version}"
    operator  = "is_set"
  }
  task "main" {
    driver = "docker"
    config { image = "web:1" }
    vault { policies = ["web"] }
    template {
      destination = "local/web.conf"
      data        = <<EOT
{{ env "HOME" }}
{{ caRoots }}
{{ shout }}
EOT
    }
  }
}
