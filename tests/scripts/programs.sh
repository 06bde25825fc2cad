# Part of tests/run: finds, installs and starts the programs that the chosen projects need.

missing=()
need() { command -v "$1" >/dev/null 2>&1 || [ -x "/usr/sbin/$1" ] || missing+=("$2"); }
need_network() {
  need ip iproute2
  need iptables iptables
  need nft nftables
  [ -x /usr/lib/cni/bridge ] || [ -x /opt/cni/bin/bridge ] || missing+=(containernetworking-plugins)
}
need_busybox() { [ -x /bin/busybox ] && [ ! -L /bin/busybox ] || missing+=(busybox-static); }
need_postgres() {
  ls /usr/lib/postgresql/*/bin/initdb >/dev/null 2>&1 || missing+=(postgresql)
  [ -e /usr/share/i18n/locales/en_US ] || missing+=(locales)
}
need_processes() { need ps procps; need nsenter util-linux; }
need_compiler() { need cc gcc; [ -e /usr/include/dlfcn.h ] || missing+=(libc6-dev); }
need_docker() { need dockerd docker.io; need docker docker.io; }
engine=
need_engine() { need_docker; engine=yes; }
need_machines() {
  need_processes; need_network; need_busybox; need_postgres; need_compiler; need debootstrap debootstrap; need systemd-nspawn systemd-container
  need ssh openssh-client; need_docker
  [ -e /usr/share/zoneinfo/UTC ] || missing+=(tzdata)
  [ -e /usr/share/adminer/adminer.php ] && php -m 2>/dev/null | grep -x pgsql >/dev/null || missing+=(adminer php-cgi php-cli php-pgsql)
}

# Without the preloader, Linux now and then puts the heap at an address that Wine needs, and a process or its console does not start.
need_wine() { need wine wine; dpkg -s wine64-preloader >/dev/null 2>&1 || missing+=(wine64-preloader); }

# For programs that are in no Debian package. Nomad 1.6 is the last version with an open-source licence.
conda=()
need_conda() { command -v "$1" >/dev/null 2>&1 || conda+=("$2"); }
current_restic=restic=0.18
current_nomad=nomad=1.11.3

find_missing_programs() {
  local project
  for project in "${projects[@]}"; do
    case $(basename "$project" .csproj) in
      Actors.Contracts.Tests | Actors.State.Tests | Actors.JobSpec.Tests | Actors.Scheduling.Tests | Actors.Templates.Tests | Actors.Tls.Tests) ;;
      Actors.Cli.Tests)
        need_processes; need_network; need_busybox; need_postgres; need_compiler; need_engine; need runc runc; need podman podman
        need dig bind9-dnsutils; need prometheus prometheus; need git git; need curl curl; need jq jq; need pebble pebble; need restic restic
        need mkfs.ext4 e2fsprogs; need perl perl-base
        [ "$tier" = system ] || { need chromium chromium; need npm npm; }
        need_conda actionlint actionlint; need_conda nomad nomad=1.6.3 ;;
      Actors.Aspire.Tests)
        need_processes; need_network; need_busybox; need_postgres; need chromium chromium; need redis-server redis-server; need_engine
        [ "$tier" = system ] || { need npm npm; need_conda docker-buildx docker-buildx; } ;;
      Actors.Api.Tests | Actors.Plugins.Tests) need_processes ;;
      Actors.Proxy.Tests) need ip iproute2 ;;
      Actors.Server.Tests) need_processes; need_postgres; need restic restic; need_conda moto_server moto ;;
      Actors.Cluster.Tests) need_processes; need_postgres; need_network; need_busybox; need tcpdump tcpdump; need_compiler ;;
      Actors.Client.Tests) need_processes; need_network; need_busybox; need git git; need dig bind9-dnsutils; need restic restic; need bzip2 bzip2; need xz xz-utils; need zstd zstd ;;
      Actors.Drivers.Tests) need_processes; need_busybox; need runc runc; need javac default-jdk-headless; need qemu-system-x86_64 qemu-system-x86 ;;
      Actors.Docker.Tests) [ -e /usr/share/zoneinfo/Asia/Kolkata ] || missing+=(tzdata); need_processes; need_network; need_busybox; need podman podman; need redis-server redis-server; need_postgres; need restic restic; need runc runc; need curl curl; need_conda weed seaweedfs; need_engine ;;
      Actors.Machines.Tests) need_machines ;;
      Actors.Long.Tests)
        need_machines; need pebble pebble; need restic restic; need chattr e2fsprogs; need runc runc; need curl curl; need jq jq; need_conda weed seaweedfs
        need podman podman; need javac default-jdk-headless; need qemu-system-x86_64 qemu-system-x86
        need vde_switch vde-switch; need wirefilter vde-wirefilter; need_compiler; need_postgres; need tcpdump tcpdump; need_engine
        need prometheus prometheus; need_conda pg_combinebackup postgresql=18; need docker-registry docker-registry; need igzip isal
        need knotd knot; need knsupdate knot-dnsutils; need keepalived keepalived; need bindfs bindfs
        need dig bind9-dnsutils; need_conda nomad nomad=1.6.3; need_conda consul consul=1.7.3; need_conda traefik traefik
        need_conda vault vault=1.21.4; conda+=("$current_nomad")
        ls /usr/lib/postgresql/*/lib/pg_cron.so >/dev/null 2>&1 || missing+=('^postgresql-[0-9]+-cron$') ;;
      Actors.Releases.Tests) need_processes; need python3 python3; need restic restic ;;
      Actors.Windows.Tests) need_processes; need_wine; need zip zip ;;
      Actors.Sdk.Tests) need_processes; need_network; need curl curl ;;
      Actors.Web.Tests) need_processes; need chromium chromium ;;
      *) need_processes ;;
    esac
  done
  if is_chosen Cli || is_chosen Client || is_chosen Long; then conda+=("$current_restic"); fi
  [[ $tier != system || -n $name_part ]] || need shellcheck shellcheck
  [ ${#missing[@]} = 0 ] || mapfile -t missing < <(printf '%s\n' "${missing[@]}" | sort -u)
}

conda_prefix() { echo "$cache/conda/${1/=/-}"; }

# Prints the packages of conda-forge that are missing and cannot be installed.
list_unavailable_packages() {
  local package
  ! command -v micromamba >/dev/null || return 0
  for package in "${conda[@]}"; do [ -e "$(conda_prefix "$package")/.installed" ] || echo "$package"; done | sort -u | xargs
}

# Prints one line for each reason why this machine cannot run the tests.
list_obstacles() {
  if [ "$(id -u)" != 0 ]; then
    echo "They need root. Use a machine or a privileged container on which they may install programs."
  elif ! unshare --mount --net mount -t tmpfs none "$work" 2>/dev/null; then
    echo "Root may not create namespaces and mounts here. Start a container with --privileged."
  fi
  if [ ${#missing[@]} -gt 0 ] && ! command -v apt-get >/dev/null; then
    echo "There is no apt-get. Install what Debian has in these packages: ${missing[*]}"
  fi
  if needs_history && ! git cat-file -e "$release^{commit}" 2>/dev/null; then
    echo "They build release $release, which this checkout lacks. Get the history with: git fetch --unshallow"
  fi
  if [ "${CI:-}" = true ] && [ -n "$(list_unavailable_packages)" ]; then
    echo "With CI=true no test may be skipped. Put micromamba into the PATH, for: $(list_unavailable_packages)"
  fi
}

install_debian_packages() {
  [ ${#missing[@]} -gt 0 ] || return 0
  say "installing ${missing[*]}"
  apt-get update >"$work/apt.log" 2>&1

  # Since Debian 13, the command docker is in a package that docker.io only recommends.
  if [[ " ${missing[*]} " == *" docker.io "* && $(LC_ALL=C apt-cache policy docker-cli) == *"Candidate: "[0-9]* ]]; then missing+=(docker-cli); fi
  DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends "${missing[@]}" >>"$work/apt.log" 2>&1 && return
  tail -n 20 "$work/apt.log"
  give_up "Cannot install ${missing[*]}."
}

install_conda_packages() {
  local package prefix
  command -v micromamba >/dev/null || return 0
  for package in "${conda[@]}"; do
    prefix=$(conda_prefix "$package")
    [ ! -e "$prefix/.installed" ] || continue
    say "installing $package"
    rm -rf "$prefix"
    if micromamba create -y -q -p "$prefix" -c conda-forge "$package" >"$work/conda.log" 2>&1; then
      touch "$prefix/.installed"
    else
      tail -n 20 "$work/conda.log"
      echo "Cannot install $package. The tests that need it are skipped."
    fi
  done
}

add_conda_to_path() {
  local package
  for package in "${conda[@]}"; do
    [ ! -e "$(conda_prefix "$package")/.installed" ] || PATH=$PATH:$(conda_prefix "$package")/bin
  done

  # The command nomad is the older one.
  ACTORS_CURRENT_NOMAD=$(conda_prefix "$current_nomad")/bin
  export ACTORS_CURRENT_NOMAD
}

start_engine() {
  [ -n "$engine" ] && ! docker version >/dev/null 2>&1 && [ "$(id -u)" = 0 ] && command -v dockerd >/dev/null || return 0
  say "starting a Docker engine"
  dockerd --data-root "$work/docker" --exec-root "$work/docker-exec" --pidfile "$work/docker.process" >"$work/dockerd.log" 2>&1 &
  engine_pid=$!
  for _ in $(seq 1 240); do
    docker version >/dev/null 2>&1 && return
    kill -0 "$engine_pid" 2>/dev/null || break
    sleep 0.5
  done
  tail -n 20 "$work/dockerd.log"
  return 1
}
