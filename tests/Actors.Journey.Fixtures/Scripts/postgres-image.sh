#!/usr/bin/env bash
# postgres-image.sh BIN FOLDER ENGINE...: gives each engine the image postgres:<major version>, made of the PostgreSQL whose programs are in BIN.
# Like the official image, it starts as root, creates a database only in an empty folder and with a temporary server,
# trusts its socket, and stops at SIGINT. TAG_SUFFIX keeps it from replacing that image in the engine of this machine.
set -euo pipefail
bin=$1 root=$2
shift 2
major=$("$bin/postgres" --version | grep -o '[0-9]\+' | head -n 1)
share=/usr/share/postgresql/$major
[ ! -e "$bin/../share/postgres.bki" ] || share=${bin%/bin}/share
data=/var/lib/postgresql/data
[ "$major" -lt 18 ] || data=/var/lib/postgresql/$major/docker

mkdir -p "$root"/{bin,etc,var/lib/postgresql}
install -d -m 1777 "$root/tmp" "$root/var/run/postgresql"
cp /bin/busybox "$root/bin/"
for program in sh sleep su id cat mkdir chmod chown gzip sync touch mv rm cp uname; do ln -s busybox "$root/bin/$program"; done
programs=("$bin"/{postgres,initdb,psql,pg_isready,pg_dump,pg_dumpall,pg_restore,pg_basebackup,pgbench})
modules=("${bin%/bin}"/lib/{plpgsql,dict_snowball,libpqwalreceiver}.so)
ln -s "${programs[@]}" "$root/bin/"
cp -rL --parents "${programs[@]}" "${modules[@]}" "$share"/{postgres.bki,*.sql,*.sample,sql_features.txt} \
  "$share"/{extension/plpgsql*,timezonesets,tsearch_data} "$root"
for zones in /usr/share/zoneinfo "$share/zoneinfo"; do [ ! -d "$zones" ] || cp -rL --parents "$zones"/{UTC,Etc} "$root"; done
ldd "${programs[@]}" "${modules[@]}" | grep -o '/[^ :]*\.so[^ :)]*' | xargs realpath --no-symlinks | sort -u | xargs cp -L --parents -t "$root"
find "$root" -type d ! -perm -005 -exec chmod go+rx {} +
printf '%s\n' root:x:0:0::/:/bin/sh postgres:x:999:999::/:/bin/sh >"$root/etc/passwd"
printf '%s\n' root:x:0: postgres:x:999: >"$root/etc/group"

cat >"$root/bin/start-postgres" <<'START'
#!/bin/sh -e
case $1 in -*) set -- postgres "$@" ;; esac
[ "$1" = postgres ] || exec "$@"
if [ "$(id -u)" = 0 ]; then
  mkdir -p "$PGDATA"
  chown postgres "$PGDATA"
  chmod 700 "$PGDATA"
  exec su -c 'exec "$0" "$@"' -- postgres "$0" "$@"
fi
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  export PGUSER=${POSTGRES_USER:-postgres} PGPASSWORD=$POSTGRES_PASSWORD
  echo "$PGPASSWORD" >/tmp/password
  initdb --no-sync -E UTF8 --username "$PGUSER" --pwfile /tmp/password $POSTGRES_INITDB_ARGS
  echo "host all all all ${POSTGRES_HOST_AUTH_METHOD:-scram-sha-256}" >>"$PGDATA/pg_hba.conf"
  echo "listen_addresses = '0.0.0.0'" >>"$PGDATA/postgresql.conf"
  "$@" -c listen_addresses= &
  until pg_isready --quiet; do sleep 0.2; done
  [ -z "$POSTGRES_DB" ] || psql -d template1 -c "CREATE DATABASE \"$POSTGRES_DB\""
  kill -TERM $!
  wait $!
fi
exec "$@"
START
chmod +x "$root/bin/start-postgres"

# "docker import" sets no stop signal.
for engine; do
  tar -C "$root" -c . | docker -H "$engine" import -c "ENV PATH=/bin PGDATA=$data PG_MAJOR=$major" - "postgres-files:$major"
  printf '%s\n' "FROM postgres-files:$major" 'ENTRYPOINT ["start-postgres"]' 'CMD ["postgres"]' 'STOPSIGNAL SIGINT' |
    docker -H "$engine" build --quiet --tag "postgres:$major${TAG_SUFFIX:-}" -
done
