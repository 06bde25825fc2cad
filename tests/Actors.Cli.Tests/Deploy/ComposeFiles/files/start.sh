#!/bin/sh
printf '[%s]' "$@"
echo
echo "$LEVEL $COLOUR $SMTP_PASSWORD in $(pwd)"
cat docs/index.txt /run/secrets/license /etc/page.tmpl /shared/note /run/secrets/api.txt
echo
wc -c < /logo.bin
touch /uploads/one && echo "uploads are writable"
touch /shared/one 2> /dev/null || echo "shared is read-only"
exec sleep 1d
