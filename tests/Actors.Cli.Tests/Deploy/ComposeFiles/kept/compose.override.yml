services:
  store:
    environment: ["EDITION=${EDITION:-one}"]
    ports: ["8080"]
