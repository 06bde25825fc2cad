# Nothing tells the port of two services.
services:
  web:
    image: example/web
    environment:
      SEARCH_HOST: search
      QUEUE_URL: stomp://queue/orders
      MAIL_HOST: mail
      MAIL_PORT: 2525
  search: # add the port on which search listens, such as: expose: ["8080"]
    image: example/search
  queue: # the port of queue is unknown, and web uses this name in line 7
    image: example/queue
  mail:
    image: example/mail
