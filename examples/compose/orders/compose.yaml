# An API stores orders in PostgreSQL, and tells a worker through Redis. The images are those of ../shop.
x-app: &app
  image: localhost/shop-app
  restart: unless-stopped
  volumes: [./orders.py:/app/orders.py:ro]
  environment:
    DATABASE: host=db user=postgres password=example connect_timeout=2 tcp_user_timeout=5000 keepalives_idle=5 keepalives_interval=1
    BUG: ${BUG:-none} # or dual-write, or retry
  depends_on:
    db: { condition: service_healthy }
    queue: { condition: service_healthy }

services:
  db:
    image: localhost/shop-db
    restart: unless-stopped
    environment: { POSTGRES_PASSWORD: example }
    volumes: [data:/var/lib/postgresql/data, ./schema.sql:/docker-entrypoint-initdb.d/schema.sql:ro]
    healthcheck: { test: pg_isready -U postgres, interval: 5s, retries: 5 }

  queue:
    image: localhost/shop-cache
    restart: unless-stopped
    command: redis-server --protected-mode no --appendonly yes --appendfsync always
    healthcheck: { test: [CMD, redis-cli, ping], interval: 5s }

  api:
    <<: *app
    command: python3 orders.py api
    healthcheck:
      test: [CMD, python3, -c, "from urllib.request import urlopen; urlopen('http://127.0.0.1:8000/health')"]
      interval: 10s

  worker:
    <<: *app
    command: python3 orders.py worker
    healthcheck: { disable: true }

volumes:
  data:
