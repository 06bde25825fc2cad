mkdir -p /www/cgi-bin
wget -qO /www/first db:8080/starts || exit 1
cat > /www/cgi-bin/page <<'END'
#!/bin/sh
echo
echo "$GREETING $DATABASE_URL"
wget -qO- db:8080/starts
wget -qO- db:8080/overlap && echo overlap
END
chmod +x /www/cgi-bin/page
exec httpd -f -p 8080 -h /www
