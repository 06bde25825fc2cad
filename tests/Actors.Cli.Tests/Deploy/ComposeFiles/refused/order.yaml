# No order of starts is possible.
services:
  api:
    image: example/api
    depends_on:
      - web
      - databse # did you mean "database"?
      - tools # api depends on tools, whose profile is not active
  web:
    image: example/web
    depends_on:
      api: # services wait for each other: api → web → api
        condition: service_started
      seed:
        condition: service_completed_successfully
  seed:
    image: example/seed
    depends_on:
      migrate:
        condition: service_completed_successfully
  migrate:
    image: example/migrate
  database:
    image: postgres
  tools:
    image: example/tools
    profiles: [tools]
