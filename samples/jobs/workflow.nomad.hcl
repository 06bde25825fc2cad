# Three steps in order: one fetches, three work in parallel, and one sums up.
# Each dispatch creates a run, and at most two runs are active at a time.

job "report" {
  type = "batch"

  parameterized {}

  meta {
    max_active_runs = "2"
  }

  group "fetch" {
    task "fetch" {
      driver = "raw_exec"

      config {
        command = "/bin/sh"
        args    = ["-c", "echo fetching; sleep 2"]
      }

      resources {
        cpu    = 50
        memory = 16
      }
    }
  }

  group "convert" {
    count = 3

    meta {
      after = "fetch:completed"
    }

    task "convert" {
      driver = "raw_exec"

      config {
        command = "/bin/sh"
        args    = ["-c", "echo converting part $NOMAD_ALLOC_INDEX; sleep 4"]
      }

      resources {
        cpu    = 50
        memory = 16
      }
    }
  }

  group "publish" {
    meta {
      after = "convert:completed"
    }

    task "publish" {
      driver = "raw_exec"

      config {
        command = "/bin/sh"
        args    = ["-c", "echo publishing; sleep 2"]
      }

      resources {
        cpu    = 50
        memory = 16
      }
    }
  }
}
