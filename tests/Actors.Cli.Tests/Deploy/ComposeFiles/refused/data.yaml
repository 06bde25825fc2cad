# Storage that nodes do not have.
services:
  db:
    image: postgres:17
    volumes:
      - backups:/backups
  web:
    image: node:24
    volumes:
      - ./pgdata:relative # expected an absolute path in the container
    volumes_from: ["container:other"] # mount a named volume instead
volumes:
  backups:
    driver_opts: # actors.client.host-volumes.refused--backups.path
      type: nfs
