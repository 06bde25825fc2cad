job "environment" {
  type = "batch"
  meta = { "team.name" = "shop" }
  group "g" {
    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["local/show.sh"]
      }
      env {
        GREETING = "hello from ${NOMAD_JOB_NAME}"
      }
      template {
        destination = "local/app.env"
        env         = true
        data        = <<-EOT
          PLAIN=a b
          QUOTED="a \"b\"\tc"
          SINGLE='{"mode":"fast"}'
          INNER={"mode":"fast"}
          APOSTROPHE=it's
          COMMENT=a#b # c
          JSON={{ "a+b \"c\"" | toJSON }}
        EOT
      }
      template {
        destination = "local/output"
        data        = <<-EOT
          print={{ print "port" 80 }}
          printf={{ printf "%s %d" "port" 80 }}
          toJSON={{ "a+b&c" | toJSON }}
        EOT
      }
      template {
        destination = "local/show.sh"
        data        = <<-EOT
          for name in PLAIN QUOTED SINGLE INNER APOSTROPHE COMMENT JSON GREETING SECRET_OF_AGENT \
            NOMAD_ALLOC_NAME NOMAD_ALLOC_INDEX NOMAD_TASK_NAME NOMAD_GROUP_NAME NOMAD_JOB_ID NOMAD_NAMESPACE NOMAD_DC NOMAD_REGION \
            NOMAD_CPU_LIMIT NOMAD_MEMORY_LIMIT NOMAD_META_team_name NOMAD_META_TEAM_NAME; do
            printf '%s=%s\n' $name "$(printenv $name || echo unset)" >>local/output
          done
        EOT
      }
    }
  }
}
