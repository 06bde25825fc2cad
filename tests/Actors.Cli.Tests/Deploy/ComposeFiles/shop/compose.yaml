# A page that is built, a database with a volume and no declared port, and a password that both need.
x-common: &common
  restart: unless-stopped
  init: true

services:
  web:
    <<: *common
    build:
      context: .
      dockerfile: web/Dockerfile
      target: final
      args:
        BASE: ${BASE}
        NPM_TOKEN: ${DB_PASSWORD}
    ports:
      - "${WEB_PORT:-18080}:8080"
    environment:
      - GREETING=${GREETING:-Hello}
      - DATABASE_URL=http://shop:${DB_PASSWORD}@db:8080
    depends_on:
      db:
        condition: service_healthy

  db:
    <<: *common
    image: localhost:4646/default/box
    command:
      - sh
      - -c
      - mkdir /data/lock || touch /data/overlap; echo "$${EDITION}" >> /data/starts; trap 'sleep 1; rmdir /data/lock; exit' TERM; httpd -f -p 8080 -h /data & wait
    environment:
      DB_PASSWORD: ${DB_PASSWORD:?put it into .env}
      EDITION: ${EDITION-first}
    healthcheck:
      test: ["CMD-SHELL", "[ \"$$DB_PASSWORD\" = '${DB_PASSWORD}' ] && wget -qO- localhost:8080/starts"]
      interval: 1s
      timeout: 20s
      retries: 5
      start_period: 2m
    volumes:
      - db-data:/data

volumes:
  db-data:
