# A migration runs to its end before two services start. All three share a volume.
services:
  store:
    image: localhost:4646/default/listener
    init: true
    command: sh -c "mkdir /www && echo schema > /www/version && httpd -f -p 7000 -h /www"

  migrate:
    image: localhost:4646/default/box
    command: sh -c 'wget -qO- "$$STORE_HOST:$$((7 * 1000))/version" >> /state/log && echo "$$ADMIN_TOKEN" >> /state/log'
    environment:
      STORE_HOST: store
      ADMIN_TOKEN: token-of-migrate
    restart: "no"
    volumes: ["state:/state"]
    depends_on: [store]

  api: &application
    image: localhost:4646/default/box
    init: true
    command: sh -c "cat /state/log && exec sleep 1d"
    volumes: ["state:/state:ro"]
    depends_on:
      migrate:
        condition: service_completed_successfully

  reports:
    <<: *application
    profiles: [reports]

  debugger:
    image: ${DEBUGGER:?only this profile needs it}
    profiles: [debug]

volumes:
  state: {}
