# Parts that come from elsewhere.
include: # docker compose config --no-interpolate
  - other.yaml
services:
  web:
    extends: # extends is not supported
      file: common.yaml
      service: base
  api:
    build:
      dockerfile_inline: FROM scratch # build and push the image yourself
  worker:
    build: https://example.com/worker.git # name a folder of this machine as the context
