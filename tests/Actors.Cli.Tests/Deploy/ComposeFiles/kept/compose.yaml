# Data in every place where Docker Compose keeps it, services that end, and ports that nothing declares.
x-common: &common
  image: kept-app
  init: true

services:
  store:
    <<: *common
    build: { context: ., args: [BASE] }
    user: shop
    restart: unless-stopped
    environment: { DB_PASSWORD: only-for-tests, OTHER_PASSWORD: }
    command: sh -c 'for file in /state/log /tmp/log /orders.db /data/log /site/log; do echo $$EDITION >> $$file; done; httpd -f -p 8080 -h /www'
    volumes:
      - www:/www
      - ./orders.db:/orders.db
      - ./records:/data
      - ./site:/site
      - /site/node_modules
    deploy: { placement: { constraints: [node.hostname == node-1] } }

  helper:
    image: localhost:4646/default/box
    init: true
    user: "1700:1701"
    environment: { API_TOKEN: only-for-tests }
    network_mode: service:store
    command: sleep 1d

  setup:
    image: localhost:4646/default/box
    restart: "no"
    command: sh -c 'echo ran >> /out/setup'
    volumes: ["./records/setup:/out"]

  member:
    image: localhost:4646/default/box
    init: true
    command: sh -c 'mkdir /www; hostname > /www/index.html; httpd -f -p $$((4000 + 55)) -h /www'
    deploy: { replicas: 2, placement: { max_replicas_per_node: 1 } }

volumes:
  www:
