#!/usr/bin/env bash
# services-image.sh FOLDER: writes FOLDER.tar, a file system with this machine's PostgreSQL and Redis.
# It has the paths, the user and the environment variables of their official images, so the sample runs unchanged.
set -euo pipefail
root=$1
bin=$(dirname "$(ls /usr/lib/postgresql/*/bin/initdb | tail -n 1)")
mkdir -p "$root"/{bin,etc,var/lib/postgresql} "$root$bin"
install -d -m 1777 "$root/tmp" "$root/var/run/postgresql"
cp /bin/busybox "$root/bin/"
for program in sh sleep su cat mkdir chown test; do ln -s busybox "$root/bin/$program"; done
cp "$bin"/{postgres,initdb,psql,pg_isready} "$root$bin/"
for program in psql pg_isready; do ln -s "$bin/$program" "$root/bin/"; done
cp -L "$(command -v redis-server)" "$root/bin/redis-server"
cp -r --parents "${bin%/bin}"/lib/{plpgsql,dict_snowball}.so "/usr/share/postgresql/$(basename "${bin%/bin}")" /usr/share/zoneinfo/UTC /usr/share/zoneinfo/Etc "$root"
ldd "$root$bin"/* "$root/bin/redis-server" /bin/busybox 2>/dev/null | grep -o '/[^ :]*\.so[^ :)]*' | sort -u | xargs cp -L --parents -t "$root" || [ -e "$root/lib" ]
printf '%s\n' root:x:0:0::/:/bin/sh postgres:x:999:999::/:/bin/sh > "$root/etc/passwd"
printf '%s\n' root:x:0: postgres:x:999: > "$root/etc/group"
cat > "$root/bin/start-postgres" <<START
#!/bin/sh -e
export PGDATA=\${PGDATA:-/var/lib/postgresql/18/docker}
mkdir -p \$PGDATA
chown postgres \$PGDATA
if [ ! -e \$PGDATA/PG_VERSION ]; then
  echo "\$POSTGRES_PASSWORD" > /tmp/password
  su postgres -c "$bin/initdb --no-sync --username \${POSTGRES_USER:-postgres} --pwfile /tmp/password \$POSTGRES_INITDB_ARGS"
  [ -z "\$POSTGRES_DB" ] || echo "CREATE DATABASE \\"\$POSTGRES_DB\\"" | su postgres -c "$bin/postgres --single template1"
  echo "host all all all \${POSTGRES_HOST_AUTH_METHOD:-scram-sha-256}" >> \$PGDATA/pg_hba.conf
fi
exec su postgres -c "exec $bin/postgres -c listen_addresses=0.0.0.0"
START
chmod +x "$root/bin/start-postgres"
tar -C "$root" -cf "$root.tar" .
