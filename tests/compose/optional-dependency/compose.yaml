# A service starts although a dependency that is not required is unhealthy. Failures in the start period do not count.
services:
  cache:
    image: box
    command: sleep 20
    healthcheck: { test: "false", interval: 1s, retries: 1 }
  db:
    image: box
    command: sh -c 'sleep 4; touch /tmp/up; sleep 16'
    healthcheck: { test: test -f /tmp/up, interval: 1s, retries: 1, start_period: 1m }
  web:
    image: box
    command: echo starts
    depends_on:
      cache: { condition: service_healthy, required: false }
      db: { condition: service_healthy }
