# Compose gives up on a dependency that is unhealthy, and netsplit reports that.
services:
  db:
    image: box
    command: sh -c 'echo starts; sleep 999'
    healthcheck: { test: "false", interval: 1s, retries: 2 }
  web:
    image: box
    command: echo starts
    depends_on: { db: { condition: service_healthy } }
