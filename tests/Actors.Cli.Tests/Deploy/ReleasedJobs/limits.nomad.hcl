job "shop" {
  group "worker" {
    count = 2
    constraint {
      attribute = "$${node.unique.name}"
      operator  = "="
      value     = "node-1"
    }
    update {
      max_parallel      = 2
      canary            = 2
      min_healthy_time  = "2s"
      healthy_deadline  = "5m0s"
      progress_deadline = "6m0s"
      auto_revert       = true
      auto_promote      = true
    }
    reschedule {
      attempts  = 0
      unlimited = false
    }
    network {
      mode = "bridge"
    }
    task "worker" {
      driver       = "docker"
      user         = "1234:5678"
      kill_timeout = "3s"
      kill_signal  = "SIGINT"
      config = {
        "args"              = ["sh", "-c", "echo \"user $(id -u):$(id -g), files $(ulimit -Sn)/$(ulimit -Hn), init $(cat /proc/1/comm)\"\ndf -k /dev/shm /scratch | awk 'NR > 1 { print $6, $2 }'\necho \"pids $(cat /sys/fs/cgroup/pids.max /sys/fs/cgroup/pids/pids.max 2> /dev/null)\"\necho \"memory $(cat /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes 2> /dev/null)\"\ngrep NoNewPrivs /proc/self/status\ngrep mail /etc/hosts\ntouch /scratch/one && touch /one 2>&1\nexec sleep 1d\n"]
        "cap_drop"          = ["ALL"]
        "extra_hosts"       = ["mail:127.0.0.9"]
        "image"             = "localhost:4646/default/box"
        "init"              = true
        "memory_hard_limit" = 64
        "mount" = [{
          "target" = "/scratch"
          "tmpfs_options" = {
            "mode" = 1023
            "size" = 8388608
          }
          "type" = "tmpfs"
        }]
        "pids_limit"      = 77
        "readonly_rootfs" = true
        "security_opt"    = ["no-new-privileges:true"]
        "shm_size"        = 33554432
        "ulimit" = {
          "core"   = "0"
          "nofile" = "500:600"
        }
      }
      restart {
        attempts = 0
        mode     = "fail"
      }
      resources {
        cpu    = 50
        memory = 32
      }
    }
  }
}
