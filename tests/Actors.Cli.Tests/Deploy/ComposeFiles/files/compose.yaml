# Every kind of file that a container can get.
services:
  reader:
    image: localhost:4646/default/box
    user: "1000"
    init: true
    working_dir: /site
    entrypoint: /start.sh
    command: --name "two words" --password hunter2-hunter2 '$${HOME}'
    env_file:
      - settings.env
      - path: optional.env
        required: false
    environment:
      LEVEL: environment
    volumes:
      - ./start.sh:/start.sh:ro
      - ./site:/site
      - ./logo.bin:/logo.bin:ro
      - ./uploads:/uploads
      - /etc/localtime:/etc/localtime:ro
      - type: bind
        source: ${MACHINE_FOLDER:-/srv/shared}
        target: /shared
        read_only: true
    secrets:
      - license
      - source: api
        target: api.txt
        mode: 0444
    configs:
      - source: page
        target: /etc/page.tmpl

secrets:
  license:
    file: ./license.txt
  api:
    environment: API_VALUE

configs:
  page:
    content: |
      {{ .Title }} costs $$5
