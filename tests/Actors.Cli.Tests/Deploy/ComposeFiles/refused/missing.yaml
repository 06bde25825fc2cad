# Things that neither this machine nor the region has.
services:
  web:
    build: ./web # there is no folder ./web
    env_file: web.env # there is no file web.env
    environment:
      DOMAIN: ${DOMAIN:?such as shop.example.com} # the variable DOMAIN is required and not set (such as shop.example.com)
      DB_PASSWORD: ${DB_PASSWORD:?} # pbm var set nomad/jobs/refused/web DB_PASSWORD=<value>
    volumes:
      - cache:/cache # "cache" is not listed under "volumes"
    secrets: [certificate]
    configs: [banner] # "banner" is not listed under "configs"
secrets:
  certificate: # there is no file ./certificate.pem
    file: ./certificate.pem
