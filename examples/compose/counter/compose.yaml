# A counter in Redis, and a client that notices when it goes back.
name: counter

services:
  store:
    image: localhost/counter-redis
    command: redis-server --protected-mode no --appendonly yes --appendfsync ${SYNC:-everysec}
    working_dir: /data
    volumes: [data:/data]
    restart: unless-stopped
    healthcheck:
      test: [CMD, redis-cli, ping]
      interval: 1s

  load:
    image: localhost/counter-redis
    command: sh /load.sh
    volumes: [./load.sh:/load.sh:ro]
    depends_on:
      store: { condition: service_healthy }

volumes:
  data:
