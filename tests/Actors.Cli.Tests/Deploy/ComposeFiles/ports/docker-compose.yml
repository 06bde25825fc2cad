# Public ports, and ports that must be found.
services:
  front:
    image: localhost:4646/default/box
    init: true
    command: sh -c "mkdir /www; for name in database:5432 the_cache:7001 admin:9100; do wget -qO- $$name; done > /www/index.html; httpd -p 9000 -h /www; httpd -f -p 80 -h /www"
    ports:
      - 18081:80
      - target: 9000
        published: "18082"
      - "127.0.0.1:9000:9000"
      - "18083:53/udp"
    networks: [outer, inner]
    depends_on: [db, cache, admin]

  db:
    image: localhost:4646/default/postgres:17
    init: true
    command: sh -c "mkdir /www; echo db > /www/index.html; httpd -f -p 5432 -h /www"
    networks:
      inner:
        aliases: [database]

  cache:
    image: localhost:4646/default/box
    container_name: the_cache
    init: true
    command: sh -c "mkdir /www; echo cache > /www/index.html; httpd -f -p 7001 -h /www"

  admin:
    image: localhost:4646/default/box
    init: true
    expose: [9100]
    command: sh -c "mkdir /www; echo admin > /www/index.html; httpd -f -p 9100 -h /www"

networks:
  outer:
  inner:
