#!/usr/bin/env bash
# postgres-image.sh BIN FOLDER ENGINE...: gives each engine the image postgres:<major version>, made of the PostgreSQL whose programs are in BIN.
# It does what the official image documents: it starts as root, reads variables from files, creates a database only in an empty folder, runs init
# scripts on a temporary server, sorts by en_US.utf8, trusts its socket, and stops at SIGINT.
# TAG_SUFFIX keeps it from replacing that image in the engine of this machine. With SORTS_BYTES, its en_US.utf8 sorts as that of Alpine.
set -euo pipefail
bin=$1 root=$2
shift 2
major=$("$bin/postgres" --version | grep -o '[0-9]\+' | head -n 1)
share=/usr/share/postgresql/$major
[ ! -e "$bin/../share/postgres.bki" ] || share=${bin%/bin}/share
data=/var/lib/postgresql/data
[ "$major" -lt 18 ] || data=/var/lib/postgresql/$major/docker

mkdir -p "$root"/{bin,etc,var/lib/postgresql,usr/lib/locale,docker-entrypoint-initdb.d}
install -d -m 1777 "$root/tmp" "$root/var/run/postgresql"
cp /bin/busybox "$root/bin/"
for program in sh sleep su id cat mkdir chmod chown gzip sync touch mv rm cp uname grep; do ln -s busybox "$root/bin/$program"; done
programs=("$bin"/{postgres,initdb,psql,pg_isready,pg_dump,pg_dumpall,pg_restore,pg_basebackup,pg_ctl,pg_waldump,pg_amcheck,pgbench} /usr/bin/{getconf,locale})
modules=("${bin%/bin}"/lib/{plpgsql,dict_snowball,libpqwalreceiver,pgoutput,amcheck,pg_stat_statements}.so)
extensions=("$share"/extension/{plpgsql,amcheck,pg_stat_statements}*)
[ ! -e "$share/extension/pg_cron.control" ] || { modules+=("${bin%/bin}/lib/pg_cron.so"); extensions+=("$share"/extension/pg_cron*); }
ln -s "${programs[@]}" "$root/bin/"
cp -rL --parents "${programs[@]}" "${modules[@]}" "$share"/{postgres.bki,*.sql,*.sample,sql_features.txt} \
  "${extensions[@]}" "$share"/{timezonesets,tsearch_data} "$root"
for zones in /usr/share/zoneinfo "$share/zoneinfo"; do [ ! -d "$zones" ] || cp -rL --parents "$zones"/{UTC,Etc,Asia/Tokyo} "$root"; done
ldd "${programs[@]}" "${modules[@]}" | grep -o '/[^ :]*\.so[^ :)]*' | xargs realpath --no-symlinks | sort -u | xargs cp -L --parents -t "$root"
if [ -n "${SORTS_BYTES:-}" ]; then
  cp -r /usr/lib/locale/C.utf8 "$root/usr/lib/locale/en_US.utf8"
else
  localedef -i en_US -f UTF-8 "$root/usr/lib/locale/en_US.utf8"
fi
find "$root" -type d ! -perm -005 -exec chmod go+rx {} +
printf '%s\n' root:x:0:0::/:/bin/sh postgres:x:999:999::/:/bin/sh >"$root/etc/passwd"
printf '%s\n' root:x:0: postgres:x:999: >"$root/etc/group"

cat >"$root/bin/start-postgres" <<'START'
#!/bin/sh -e
case $1 in -*) set -- postgres "$@" ;; esac
[ "$1" = postgres ] || exec "$@"
for name in POSTGRES_USER POSTGRES_PASSWORD POSTGRES_DB POSTGRES_INITDB_ARGS; do
  eval "file=\$${name}_FILE"
  [ -z "$file" ] || export "$name=$(cat "$file")"
  unset "${name}_FILE"
done
if [ "$(id -u)" = 0 ]; then
  mkdir -p "$PGDATA"
  chown postgres "$PGDATA"
  chmod 700 "$PGDATA"
  exec su -c 'exec "$0" "$@"' -- postgres "$0" "$@"
fi
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  export POSTGRES_USER="${POSTGRES_USER:-postgres}" PGPASSWORD="$POSTGRES_PASSWORD"
  export POSTGRES_DB="${POSTGRES_DB:-$POSTGRES_USER}"
  sql() { psql -X -v ON_ERROR_STOP=1 -U "$POSTGRES_USER" -d "$POSTGRES_DB" "$@"; }
  printf '%s\n' "$PGPASSWORD" >/tmp/password
  eval 'initdb --no-sync -E UTF8 --username "$POSTGRES_USER" --pwfile /tmp/password' "$POSTGRES_INITDB_ARGS"
  echo "host all all all ${POSTGRES_HOST_AUTH_METHOD:-scram-sha-256}" >>"$PGDATA/pg_hba.conf"
  echo "listen_addresses = '0.0.0.0'" >>"$PGDATA/postgresql.conf"
  "$@" -c listen_addresses= -p "${PGPORT:-5432}" &
  server=$!
  until pg_isready --quiet -U "$POSTGRES_USER" -d postgres; do kill -0 $server; sleep 0.2; done
  [ "$POSTGRES_DB" = postgres ] || sql -d postgres -c "CREATE DATABASE \"$POSTGRES_DB\""
  for script in /docker-entrypoint-initdb.d/*; do
    case $script in
      *.sh) if [ -x "$script" ]; then "$script"; else . "$script"; fi ;;
      *.sql) sql -f "$script" ;;
      *.sql.gz) gzip -dc "$script" | sql ;;
    esac
  done
  kill -INT $server
  wait $server
  unset PGPASSWORD
fi
exec "$@"
START
chmod +x "$root/bin/start-postgres"

# "docker import" sets no stop signal.
for engine; do
  tar -C "$root" -c . | docker -H "$engine" import -c "ENV PATH=/bin PGDATA=$data PG_MAJOR=$major LANG=en_US.utf8" - "postgres-files:$major${TAG_SUFFIX:-}"
  printf '%s\n' "FROM postgres-files:$major${TAG_SUFFIX:-}" 'ENTRYPOINT ["start-postgres"]' 'CMD ["postgres"]' 'STOPSIGNAL SIGINT' |
    docker -H "$engine" build --quiet --tag "postgres:$major${TAG_SUFFIX:-}" -
done
