# shellcheck shell=bash
# Part of the cases of CSI volumes: machines with networks, mounts and processes of their own, which share a storage provider.
# The cases' arguments are the command pbm. They need root, have no route to the outside, and everything in them ends with the script.
set -euo pipefail
if [ $$ != 1 ]; then
  # The path of a plugin's socket must be short.
  WORK=$(mktemp -d -p /tmp csi.XXXX)
  trap 'find "$WORK/provider/data" -maxdepth 1 -type f -exec losetup -n -O NAME -j {} \; | xargs -r losetup -d; rm -rf "$WORK"' EXIT
  mkdir -p "$WORK"/provider/{data,faults}
  WORK=$WORK unshare --net --mount --pid --fork --kill-child --mount-proc bash "$0" "$@"
  exit
fi

driver=${CSI_DRIVER:-$(cd "$(dirname "$0")/.." && pwd)/Actors.CsiDriver}
dotnet_root=$(dirname "$(realpath "$(command -v dotnet)")")
program=("$@")
password=provider-secret
machines=()
declare -A init_of
export ACTORS_CONFIG_DIR=$WORK/config ACTORS_TLS=false ACTORS_FIREWALL=false
unset ACTORS_CONTEXT DOCKER_HOST NOMAD_ADDR NOMAD_TOKEN http_proxy https_proxy HTTP_PROXY HTTPS_PROXY
cd "$WORK"
chmod 755 .
touch provider/journal provider/fenced
echo "$password" >provider/password
trap '[ $? = 0 ] || report' EXIT

fail() { echo "FAILED: $*"; exit 1; }

# prints PATTERN COMMAND...: whether the output of a command matches. The output is in last.log.
prints() { "${@:2}" &>last.log || true; [[ $(<last.log) =~ $1 ]]; }
expect() { prints "$@" || fail "$*"; }

eventually() {
  local deadline=$((SECONDS + ${PATIENCE:-300}))
  until "$@" 2>waits.log; do
    [ $SECONDS -lt $deadline ] || fail "$*"
    sleep 0.5
  done
}

run_steps() {
  local step
  for step in "$@"; do
    echo "== $SECONDS s: $step"
    $step
  done
  echo "== $SECONDS s: passed"
}

report() {
  tail -n 25 ./*.log
  jq -r '[.node, .call, .volume, .code, .violation] | join(" ")' provider/journal | tail -n 30
  api allocations | jq -r '.[] | "\(.ID[:8]) \(.JobID) \(.NodeName) \(.ClientStatus)", (.TaskStates // {} | .[].Events[]? | "  \(.Type): \(.DisplayMessage)")' | tail -n 120
}

# A machine is n1, n2 or n3.
address_of() { echo "10.77.0.${1#n}"; }
inside() { nsenter -t "${init_of[$1]}" -n -m -p --wd="$WORK" "${@:2}"; }

power_on() {
  ip link show br0 &>/dev/null || printf '%s\n' 'link set lo up' 'link add br0 up type bridge' 'address add 10.77.0.254/24 dev br0' | ip -batch -
  rm -f "$1.up"
  unshare --net --mount --pid --fork --kill-child --mount-proc \
    bash -c "mount -t tmpfs none /run; mount --make-rshared /; touch $1.up; while :; do sleep 3600 & wait; done" &>/dev/null &
  disown
  eventually test -e "$1.up"
  init_of[$1]=$(pgrep -P $!)
  ip link add "$1" master br0 up type veth peer name eth0 address "02:00:00:00:00:0${1#n}" netns "${init_of[$1]}"
  printf '%s\n' 'link set lo up' 'link set eth0 up' "address add $(address_of "$1")/24 dev eth0" | inside "$1" ip -batch -
}

power_off() {
  ip link delete "$1"
  kill -9 "${init_of[$1]}"
  eventually test ! -e "/proc/${init_of[$1]}"
}

start_agent() {
  local join=()
  [ ${#machines[@]} = 1 ] || join=(-join "10.77.0.1:4648,10.77.0.2:4648,10.77.0.3:4648")
  inside "$1" setsid -f "${program[@]}" agent -config "$WORK/agent.hocon" -data-dir "$WORK/$1" -bind "$(address_of "$1")" -node-name "$1" \
    -server -client -bootstrap-expect ${#machines[@]} "${join[@]}" &>>"$1.log"
}

kill_agent() { inside "$1" kill -9 "$(<"$1/agent.pid")"; }

write_settings() {
  cat >agent.hocon <<HOCON
actors.acl.enabled = false
actors.keyring.master-key-file = "$WORK/master-key"
actors.server { min-heartbeat-ttl = 5s, heartbeat-grace = 45s, failover-heartbeat-ttl = 45s }
actors.client { cloud-metadata = "", network-interface = eth0, memory-total-mb = 4096, ingress.enabled = false }
actors.client.drivers { raw_exec.enabled = true, docker { allow_privileged = true, allow_caps = [all], volumes.enabled = true, gc.image = false } }
HOCON
}

# start_region MACHINE...: each is a server and a client.
start_region() {
  local machine
  machines=("$@")
  write_settings
  for machine in "$@"; do
    [ -n "${init_of[$machine]:-}" ] || power_on "$machine"
    start_agent "$machine"
  done
  eventually answers nodes "map(select(.Status == \"ready\")) | length == $#"
}

# The first server that has a leader.
server() {
  local machine
  for machine in "${machines[@]}"; do
    [[ $(curl -fs -m 2 "http://$(address_of "$machine"):4646/v1/status/leader") != *4647* ]] || break
  done
  echo "http://$(address_of "$machine"):4646"
}

api() { curl -fsS -m 60 "$(server)/v1/$1" "${@:2}"; }
answers() { api "$1" >answer.log && jq -e "$2" answer.log >/dev/null; }
pbm() { NOMAD_ADDR=$(server) timeout 300 "${program[@]}" "$@"; }

# plugin_job ID [DRIVER FLAGS]: a plugin on every node. PLUGIN_GROUP and PLUGIN_BLOCK have more settings for the group and csi_plugin.
plugin_job() {
  local flags
  flags=$(jq -cn '$ARGS.positional' --args -- --provider "$WORK/provider" --node "\${node.unique.name}" "${@:2}")
  cat <<HCL
job "$1" {
  type = "system"
  group "plugin" {
    ${PLUGIN_GROUP:-}
    restart {
      attempts = 100
      delay    = "1s"
    }
    task "plugin" {
      driver = "raw_exec"
      config {
        command = "$driver"
        args    = $flags
      }
      env { DOTNET_ROOT = "$dotnet_root" }
      csi_plugin {
        id   = "$1"
        type = "monolith"
        ${PLUGIN_BLOCK:-}
      }
    }
  }
}
HCL
}

# volume_file ID PLUGIN KIND [ATTACHMENT MODE] [CAPACITY]
volume_file() {
  cat <<HCL
type         = "csi"
id           = "$1"
name         = "$1"
plugin_id    = "$2"
capacity_min = "${5:-64MiB}"
parameters { kind = "$3" }
secrets { password = "$password" }
capability {
  access_mode     = "single-node-writer"
  attachment_mode = "${4:-file-system}"
}
HCL
}

# writer_job ID DRIVER [SETTINGS OF THE GROUP]: appends its allocation's ID to the file "rows" of the volume ID, five times a second.
writer_job() {
  cat <<HCL
job "$1" {
  group "writer" {
    ${3:-}
    update { min_healthy_time = "1s" }
    restart { delay = "1s" }
    volume "data" {
      type            = "csi"
      source          = "$1"
      access_mode     = "single-node-writer"
      attachment_mode = "file-system"
    }
    task "writer" {
      driver = "$2"
      config {
        command = "/bin/busybox"
        args    = ["sh", "-c", "while :; do echo \$NOMAD_ALLOC_ID >>data/rows; /bin/busybox sleep 0.2; done"]
      }
      kill_timeout = "1s"
      volume_mount {
        volume      = "data"
        destination = "/data"
      }
    }
  }
}
HCL
}

on_node() { printf 'constraint {\n attribute = "%s"\n value = "%s"\n}\n' "\${node.unique.name}" "$1"; }
run_job() { cat >job.hcl && pbm job run -detach job.hcl >/dev/null; }
stop_job() { api "job/$1" -X DELETE >/dev/null; }
create_volume() { volume_file "$@" >volume.hcl && pbm volume create volume.hcl >/dev/null; }
is_healthy() { answers "plugin/csi/$1" ".NodesHealthy == ${#machines[@]} and .ControllersHealthy == ${#machines[@]}"; }

run_plugin() {
  plugin_job "$@" | run_job
  eventually is_healthy "$1"
}

# allocation_of JOB [FIELD]: the one that should run.
allocation_of() { api "job/$1/allocations" | jq -er "map(select(.DesiredStatus == \"run\" and (.ClientStatus | IN(\"pending\", \"running\")))) | .[0].${2:-ID}"; }
events_of() { api "job/$1/allocations" | jq -r '.[].TaskStates // {} | .[].Events[]? | "\(.Type): \(.DisplayMessage)"'; }
has_ended() { answers "job/$1/allocations" 'all(.ClientStatus | IN("running", "pending") | not)'; }

# is_writing JOB: whether the allocation that should run adds rows to a volume that is a directory.
is_writing() {
  local rows=provider/data/vol-$1/rows allocation before
  allocation=$(allocation_of "$1") && before=$(wc -l <"$rows") && sleep 1 && [ "$(wc -l <"$rows")" -gt "$before" ] && [ "$(tail -n 1 "$rows")" = "$allocation" ]
}

is_free() { jq -e ".Volumes[] | select(.Name == \"$1\") | [.Attached, .Staged, .Published] | all(length == 0)" provider/state.json >/dev/null; }
calls_of() { jq -r "select(.volume | IN(\"$1\", \"vol-$1\")) | .call" provider/journal | xargs; }

# Stops a job, and deletes its volume as soon as the region lets it.
remove() {
  stop_job "$1"
  eventually is_free "$1"
  eventually api "volume/csi/$1/delete" -X DELETE >/dev/null
}

check_order() { ! grep violation provider/journal || fail "The plugin has refused a call"; }
check_one_writer() { [ -z "$(uniq "provider/data/vol-$1/rows" | sort | uniq -d)" ] || fail "Two allocations have written to $1 at once"; }

check_nothing_is_left() {
  local machine
  for machine in "${machines[@]}"; do
    ! grep "$WORK/$machine/csi/" "/proc/${init_of[$machine]}/mountinfo" || fail "$machine has mounts left"
    expect '^$' find "$machine/csi/plugins" -mindepth 3
  done
  ! grep -rlaF --devices=skip "$password" "${machines[@]}" n?.log || fail "The password is in these files"
}
