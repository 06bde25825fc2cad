# Prometheus, which collects the metrics of all agents. The node needs Debian's package: apt install prometheus
#
#   pbm run prometheus.nomad.hcl                                            then open http://localhost:9090
#
# That is enough for "pbm agent -dev". README.md has the commands for a region with encryption and tokens.

variable "agents" {
  description = "The HTTP addresses of the agents, servers and clients."
  type        = list(string)
  default     = ["127.0.0.1:4646"]
}

variable "ca" {
  description = "The text of the region's CA certificate. Empty: the agents are asked without TLS."
  type        = string
  default     = ""
}

variable "port" {
  description = "The port of Prometheus."
  type        = number
  default     = 9090
}

variable "interval" {
  description = "How often metrics are collected."
  type        = string
  default     = "15s"
}

job "prometheus" {
  group "prometheus" {
    network {
      port "http" {
        static = var.port
      }
    }

    service {
      name = "prometheus"
      port = "http"
      check {
        type     = "http"
        path     = "/-/ready"
        interval = "5s"
        timeout  = "2s"
      }
    }

    # The data survives updates of the job.
    ephemeral_disk {
      size    = 2000
      sticky  = true
      migrate = true
    }

    task "prometheus" {
      driver = "raw_exec"

      config {
        command = "/usr/bin/prometheus"
        args = [
          "--config.file=${NOMAD_TASK_DIR}/prometheus.yml",
          "--storage.tsdb.path=${NOMAD_ALLOC_DIR}/data",
          "--storage.tsdb.retention.size=1500MB",
          "--web.listen-address=:${NOMAD_PORT_http}",
        ]
      }

      # The task's own token. metrics-policy.hcl lets it read metrics.
      identity {
        file = true
      }

      template {
        destination = "local/ca.pem"
        data        = "${var.ca}\n"
      }

      template {
        destination = "local/prometheus.yml"
        data        = <<-EOT
          global:
            scrape_interval: ${var.interval}
          scrape_configs:
            - job_name: actors
              metrics_path: /v1/metrics
              params:
                format: [prometheus]
              scheme: ${var.ca == "" ? "http" : "https"}
              tls_config:
                ca_file: "${var.ca == "" ? "" : "ca.pem"}"
              authorization:
                credentials_file: ../secrets/nomad_token
              # The labels "job" and "instance" are Actors' own here, such as the job of a task.
              honor_labels: true
              static_configs:
                - targets: ${jsonencode(var.agents)}
        EOT
      }

      resources {
        cpu    = 200
        memory = 512
      }
    }
  }
}
