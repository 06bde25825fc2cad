# The steps of "pbm machine" that run on a machine, as root. Each looks before it acts, so it can be repeated.
set -eu
export LC_ALL=C DEBIAN_FRONTEND=noninteractive PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
export NOMAD_ADDR=http://127.0.0.1:4646
unset NOMAD_TOKEN
data=/var/lib/actors
work=/var/cache/actors

has() { command -v "$1" >/dev/null; }

fail() {
  echo "$*" >&2
  exit 1
}

# Prints name=value lines. Files are in base64.
facts() {
  (. /etc/os-release && echo "system=$ID" && echo "title=$NAME ${VERSION_ID:-}")
  echo "name=$(uname -n | cut -d. -f1)"
  echo "architecture=$(dpkg --print-architecture 2>/dev/null)"
  echo "memory=$(awk '/^MemTotal/ { print int($2 / 1024) }' /proc/meminfo)"
  echo "disk=$(df -Pk /var/lib | awk 'NR == 2 { print int($4 / 1024) }')"
  [ ! -d /run/systemd/system ] || echo "systemd=yes"
  if has docker || has podman; then echo "engine=yes"; fi
  if is_docker_stopped; then echo "docker_stopped=yes"; fi
  [ ! -e /snap/bin/docker ] || has dockerd || echo "snap=yes"
  echo "restic=$({ restic version || apt-cache policy restic | grep Candidate; } 2>/dev/null | awk '{ print $2 }')"
  if [ "$(dpkg-query -W -f '${db:Status-Status}' actors 2>/dev/null)" = installed ]; then echo "installed=yes"; fi
  [ ! -e $work/installed ] || echo "package=$(cat $work/installed)"
  [ ! -d $data/server ] || echo "data=yes"
  [ ! -e $data/tls/cert.pem ] || echo "certificate=yes"
  [ ! -e $data/tls/ca-key.pem ] || echo "signs=yes"
  if systemctl is-active --quiet actors 2>/dev/null; then echo "running=yes"; fi
  for file in $data/tls/ca.pem /etc/actors/setup.hocon /etc/actors/setup_servers.hocon /etc/actors/site.hocon /etc/actors/site_servers.hocon /etc/actors/mesh.hocon; do
    [ ! -e "$file" ] || echo "${file##*/}=$(base64 -w 0 "$file")"
  done
  # An address with a peer has no prefix of its own.
  ip -o -4 address show scope global | awk '$2 != "actors0" && !seen[$2]++ { print "address=" $2 " " $4 ($4 ~ /\// ? "" : "/32") }'
  ss -Hltn | awk '{ sub(/.*:/, "", $4); print "port=" $4 }'
  echo "time=$(date +%s)"
}

# reaches ADDRESS PORT: a refused connection has arrived too.
reaches() {
  answer=$(timeout 5 bash -c ": </dev/tcp/$1/$2" 2>&1) || case $answer in *refused*) ;; *) echo "$1:$2" ;; esac
}

# A new machine may still be installing its updates.
apt_install() {
  [ -z "$(ls /var/lib/dpkg/updates)" ] || dpkg --force-confold --configure --pending || true
  apt-get install -y -q --no-install-recommends --no-remove -o DPkg::Lock::Timeout=600 -o Dpkg::Options::=--force-confold "$@"
}

# "update" has no option to wait for its lock. If it fails otherwise, the lists may still be good enough.
update_lists() {
  for _ in $(seq 120); do
    answer=$(apt-get update -q -o Acquire::Retries=1 2>&1) && break
    case $answer in *"Could not get lock"*) sleep 5 ;; *) break ;; esac
  done
}

# With Podman, Docker may be stopped on purpose.
is_docker_stopped() { has dockerd && ! has podman && systemctl cat docker.service >/dev/null 2>&1 && ! systemctl is-active -q docker.service docker.socket; }

# install_dependencies [without-engine]
install_dependencies() {
  without_engine=${1:-}
  if [ -z "$without_engine" ] && is_docker_stopped; then systemctl enable -q --now docker; fi
  set --
  has iptables || set -- "$@" iptables
  has nft || set -- "$@" nftables
  has restic || set -- "$@" restic
  has update-ca-certificates || set -- "$@" ca-certificates
  [ -x /usr/lib/cni/bridge ] || [ -x /opt/cni/bin/bridge ] || set -- "$@" containernetworking-plugins
  [ -n "$without_engine" ] || has docker || has podman || set -- "$@" docker.io
  [ $# -gt 0 ] || ! has_icu || return 0

  update_lists
  case $* in *docker.io)
    if apt-cache policy docker-cli 2>/dev/null | grep -q 'Candidate: [0-9]'; then set -- "$@" docker-cli; fi
    if grep -qs Y /sys/module/apparmor/parameters/enabled; then set -- "$@" apparmor; fi ;;
  esac
  [ $# = 0 ] || apt_install "$@"

  # Only .NET programs that run without a container need it. Its name has the version.
  has_icu || apt_install "$(apt-cache pkgnames libicu | grep -x 'libicu[0-9]*' | sort | tail -n 1)" || true
}

# wireguard-go stands in for a kernel without the module.
install_mesh() {
  set --
  has wg || set -- wireguard-tools
  if ! has wireguard-go && ! unshare --net ip link add trial type wireguard 2>/dev/null; then set -- "$@" wireguard-go; fi
  [ $# = 0 ] || { update_lists && apt_install "$@"; }
}

has_icu() { ldconfig -p | grep -q 'libicuuc\.so'; }

refuse_downgrade() {
  installed=$(dpkg-query -W -f '${Version}' actors 2>/dev/null) || return 0
  offered=$(dpkg-deb --field $work/actors.deb Version)
  dpkg --compare-versions "$offered" ge "$installed" ||
    fail "The package has version $offered, and this machine has $installed. An earlier version may not open its data. To install it anyway, add -allow-downgrade."
}

# install_package SHA256 later|any: installs the uploaded package, which restarts a running agent.
install_package() {
  echo "$1  $work/actors.deb" | sha256sum --check --status || fail "The package did not arrive whole."
  if has pbm; then
    rm -rf $work/trial
    dpkg-deb --extract $work/actors.deb $work/trial
    $work/trial/usr/lib/actors/pbm version || fail "The program in the package does not start. The installed one stays."
    rm -r $work/trial
  fi
  [ "$2" = any ] || refuse_downgrade
  rm -f $work/installed
  apt_install --reinstall --allow-downgrades $work/actors.deb
  echo "$1" >$work/installed
  rm $work/actors.deb
}

# configure FILE BASE64 [restart]: with "restart", a change takes effect at the next step "start".
configure() {
  mkdir -p $work
  (umask 077 && echo "$2" | base64 -d >"/etc/actors/$1.new")
  if cmp -s "/etc/actors/$1.new" "/etc/actors/$1"; then
    rm "/etc/actors/$1.new"
  else
    [ -z "${3:-}" ] || touch $work/restart
    mv "/etc/actors/$1.new" "/etc/actors/$1"
  fi
}

# recover BASE64 [OPTION]: fills the data directory from the backups of the region that has this master key.
recover() (
  key=$(mktemp -p /run)
  trap 'rm -f "$key"' EXIT
  echo "$1" | base64 -d >"$key"
  shift
  pbm operator recover "$@" "$key"
)

# plan_recovery BASE64: prints the age of what "recover" would bring back.
plan_recovery() {
  case $(pbm operator recover -help 2>&1) in
    *-dry-run*) recover "$1" -dry-run ;;
    *) echo "The installed release cannot show the age of the backups." ;;
  esac
}

# Lets the log of a single server be replicated.
prepare_replication() {
  [ -e $data/server/region.db ] && [ ! -d $data/server/raft ] || return 0
  systemctl stop actors
  pbm operator storage migrate -data-dir $data
}

# create_token server|node OPTION...
create_token() {
  for _ in $(seq 120); do
    [ ! -e $data/tls/address ] || break
    check_unit
    sleep 1
  done
  role=$1
  shift
  pbm "$role" token -data-dir $data "$@"
}

# use_token TOKEN: a client that becomes a server needs another certificate.
use_token() {
  forget_token
  systemctl stop actors
  (umask 077 && echo "ACTORS_JOIN_TOKEN=$1" >>/etc/default/actors)
  rm -f $data/tls/cert.pem
}

forget_token() {
  if grep -qs '^ACTORS_JOIN_TOKEN=' /etc/default/actors; then sed -i '/^ACTORS_JOIN_TOKEN=/d' /etc/default/actors; fi
}

start() {
  systemctl is-enabled --quiet actors || systemctl enable --quiet actors
  [ ! -e $work/restart ] || systemctl stop actors
  rm -f $work/restart
  systemctl reset-failed actors 2>/dev/null || true
  systemctl start --no-block actors
}

check_unit() {
  if systemctl is-failed --quiet actors || [ "$(systemctl show --value -p NRestarts actors)" -gt 2 ]; then
    fail_with_log "The agent does not start."
  fi
}

fail_with_log() {
  journalctl --unit actors --lines 12 --output cat --no-pager >&2
  fail "$1"
}

# A unit of the operator may not be of the type notify, and then has no status.
wait_ready() {
  for _ in $(seq 300); do
    check_unit
    if systemctl is-active --quiet actors; then
      case $(systemctl show --value -p StatusText actors) in Ready | "") return 0 ;; esac
    fi
    sleep 1
  done
  fail_with_log "The agent was not ready within 5 minutes."
}

# Ends the agent and its proxy, and keeps its files under other names.
retire() {
  systemctl disable --quiet --now actors
  systemctl kill actors 2>/dev/null || true
  for table in $(nft list tables | awk '$3 ~ /^actors_/ { print $2 ":" $3 }'); do nft delete table "${table%:*}" "${table#*:}"; done
  ip link delete actors0 2>/dev/null || true
  suffix=removed-$(date -u +%Y%m%d-%H%M%S)
  for path in $data.master-key $data /etc/actors/site.hocon /etc/actors/site_servers.hocon /etc/actors/setup.hocon /etc/actors/setup_servers.hocon \
    /etc/actors/mesh.hocon; do
    [ ! -e "$path" ] || mv "$path" "$path.$suffix"
  done
}

# join_from URL SERVER BASE64 TOKEN: all steps for a client that nobody reaches over SSH. BASE64 is its setup.hocon, with placeholders.
join_from() {
  [ ! -d $data/server ] || fail "This machine belongs to a region already."
  install_dependencies
  mkdir -p $work
  has curl || apt_install curl
  curl -fsSL --retry 5 --max-time 1800 -o $work/actors.deb "$1"
  install_package "$(sha256sum <$work/actors.deb | cut -d' ' -f1)" later
  route=$(ip -o -4 route get "$2")
  interface=$(echo "$route" | sed 's/.* dev \([^ ]*\).*/\1/')
  address=$(echo "$route" | sed 's/.* src \([^ ]*\).*/\1/')
  configure setup.hocon "$(echo "$3" | base64 -d | sed "s/@NAME@/$(uname -n | cut -d. -f1)/; s/@INTERFACE@/$interface/; s/@ADDRESS@/$address/" | base64 -w 0)"
  use_token "$4"
}
