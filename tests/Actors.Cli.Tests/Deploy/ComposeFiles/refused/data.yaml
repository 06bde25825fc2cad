# Data that an update would lose, and storage that nodes do not have.
services:
  db:
    image: postgres:17
    volumes:
      - ./pgdata:/var/lib/postgresql/data # to keep what it writes, use a named volume
      - backups:/backups
  web:
    image: node:24
    volumes:
      - .:/app # . is the whole project
      - ./pgdata:relative # expected an absolute path in the container
    volumes_from: [db] # mount the same named volumes in both services
volumes:
  backups:
    driver_opts: # volume drivers and their options are not supported
      type: nfs
