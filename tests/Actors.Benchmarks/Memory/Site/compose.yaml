name: site

services:
  web:
    build: .
    expose: ["8080"]
    environment:
      DATABASE: db:5432
      PGPASSWORD: only-for-tests
    deploy:
      replicas: 2

  db:
    image: postgres:MAJOR
    x-standby: true
    environment:
      POSTGRES_PASSWORD: only-for-tests
    volumes:
      - data:/var/lib/postgresql/data

volumes:
  data:
