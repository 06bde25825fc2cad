job "shop" {
  group "front" {
    count = 1
    meta = {
      "after" = "admin,cache,db"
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
      port "udp_53" {
        to = 53
      }
      port "tcp_80" {
        to = 80
      }
      port "tcp_9000" {
        to = 9000
      }
    }
    service {
      name     = "shop-front"
      provider = "nomad"
      port     = "tcp_80"
      meta {
        hostnames = "front"
        ingress   = "http://:18081"
      }
      check {
        type     = "tcp"
        interval = "2s"
        timeout  = "2s"
      }
    }
    service {
      name     = "shop-front-tcp-9000"
      provider = "nomad"
      port     = "tcp_9000"
      meta {
        hostnames    = "front"
        ingress      = "tcp://:18082"
        ingress_port = "19000"
      }
    }
    service {
      name     = "shop-front-udp-53"
      provider = "nomad"
      port     = "udp_53"
      meta {
        ingress          = "udp://:18083"
        ingress_protocol = "udp"
      }
    }
    task "front" {
      driver       = "docker"
      kill_timeout = "10s"
      config {
        args              = ["sh", "-c", "mkdir /www; for name in database:5432 the_cache:7001 admin:9100; do wget -qO- $name; done > /www/index.html; httpd -p 9000 -h /www; httpd -f -p 80 -h /www"]
        image             = "localhost:4646/default/box"
        init              = true
        memory_hard_limit = 4096
      }
      resources {
        memory = 256
      }
    }
  }
  group "db" {
    count = 1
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
      port "tcp_5432" {
        to = 5432
      }
    }
    service {
      name     = "shop-db"
      provider = "nomad"
      port     = "tcp_5432"
      meta {
        hostnames = "database,db"
      }
      check {
        type     = "tcp"
        interval = "2s"
        timeout  = "2s"
      }
    }
    task "db" {
      driver       = "docker"
      kill_timeout = "10s"
      config {
        args              = ["sh", "-c", "mkdir /www; echo db > /www/index.html; httpd -f -p 5432 -h /www"]
        image             = "localhost:4646/default/postgres:17"
        init              = true
        memory_hard_limit = 4096
      }
      resources {
        memory = 256
      }
    }
  }
  group "cache" {
    count = 1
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
      port "tcp_7001" {
        to = 7001
      }
    }
    service {
      name     = "shop-cache"
      provider = "nomad"
      port     = "tcp_7001"
      meta {
        hostnames = "cache,the_cache"
      }
      check {
        type     = "tcp"
        interval = "2s"
        timeout  = "2s"
      }
    }
    task "cache" {
      driver       = "docker"
      kill_timeout = "10s"
      config {
        args              = ["sh", "-c", "mkdir /www; echo cache > /www/index.html; httpd -f -p 7001 -h /www"]
        image             = "localhost:4646/default/box"
        init              = true
        memory_hard_limit = 4096
      }
      resources {
        memory = 256
      }
    }
  }
  group "admin" {
    count = 1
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
      port "tcp_9100" {
        to = 9100
      }
    }
    service {
      name     = "shop-admin"
      provider = "nomad"
      port     = "tcp_9100"
      meta {
        hostnames = "admin"
      }
      check {
        type     = "tcp"
        interval = "2s"
        timeout  = "2s"
      }
    }
    task "admin" {
      driver       = "docker"
      kill_timeout = "10s"
      config {
        args              = ["sh", "-c", "mkdir /www; echo admin > /www/index.html; httpd -f -p 9100 -h /www"]
        image             = "localhost:4646/default/box"
        init              = true
        memory_hard_limit = 4096
      }
      resources {
        memory = 256
      }
    }
  }
}
