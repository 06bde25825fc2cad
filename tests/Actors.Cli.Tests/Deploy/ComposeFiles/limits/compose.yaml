# Settings of the container, and of its deployment.
version: "3.8"
name: strict

services:
  worker:
    image: localhost:4646/default/box
    user: "1234:5678"
    read_only: true
    init: true
    shm_size: 32m
    pids_limit: 77
    tmpfs:
      - /scratch:size=8m,mode=1777
    ulimits:
      nofile: { soft: 500, hard: 600 }
      core: 0
    security_opt: ["no-new-privileges:true"]
    cap_drop: [ALL]
    extra_hosts: ["mail=127.0.0.9"]
    restart: "no"
    stop_signal: SIGINT
    stop_grace_period: 3s
    logging:
      driver: local
    command:
      - sh
      - -c
      - |
        echo "user $$(id -u):$$(id -g), files $$(ulimit -Sn)/$$(ulimit -Hn), init $$(cat /proc/1/comm)"
        df -k /dev/shm /scratch | awk 'NR > 1 { print $$6, $$2 }'
        echo "pids $$(cat /sys/fs/cgroup/pids.max /sys/fs/cgroup/pids/pids.max 2> /dev/null)"
        echo "memory $$(cat /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes 2> /dev/null)"
        grep NoNewPrivs /proc/self/status
        grep mail /etc/hosts
        touch /scratch/one && touch /one 2>&1
        exec sleep 1d
    deploy:
      replicas: 2
      resources:
        limits: { memory: 64M, pids: 77 }
        reservations: { memory: 32M, cpus: "0.05" }
      placement:
        constraints: ["node.hostname == node-1"]
      update_config:
        parallelism: 2
        order: start-first
        failure_action: rollback
