# Mistakes of typing.
service: {} # did you mean "services"?
services:
  web:
    image: example/web
    enviroment: [A=1] # did you mean "environment"?
    environment:
      - LEVEL: debug # expected NAME=value, found a map
      - PRICE=${5} # For a dollar sign, write $$
    ports:
      - "80:eighty" # expected a port from 1 to 65535, found "eighty"
      - "8080:80"
      - "8080:81" # port 8080 is published twice
      - "10000-20000:10000-20000/udp" # has more than 256 ports
    command: echo "open # a quote is never closed
    restart: sometimes # expected no, always, on-failure or unless-stopped, found "sometimes"
    shm_size: large # expected a size such as 512m or 2g
    read_only: maybe # expected true or false
    healthcheck:
      test: [curl, localhost] # expected CMD or CMD-SHELL
      interval: 30 # expected a duration such as 30s or 1m30s, found "30"
    deploy:
      replicas: -1 # expected a whole number from 0
      mode: everywhere # expected replicated or global
      placement:
        constraints: [node.rank == manager] # node.labels.disk == ssd
  empty: # add "image" or "build"
