name: shop

services:
  web:
    build: web
    ports:
      - "8080:8080"
    environment:
      DATABASE: db:5432
    depends_on:
      - db
    volumes:
      - state:/state
    x-schedule:
      report:
        cron: "*/15 * * * * * *"
        command: [sh, -c, "nc -w 5 db 5432 </dev/null && echo reached the database; true"]
    healthcheck:
      test: test ! -e /state/unhealthy && wget -q -O /dev/null http://localhost:8080/
      interval: 5s
    deploy:
      placement:
        constraints: [node.hostname == b]

  db:
    build: db
    environment:
      POSTGRES_PASSWORD: only-for-tests
    volumes:
      - data:/var/lib/postgresql
    deploy:
      placement:
        constraints: [node.hostname == c]

volumes:
  data:
  state:
