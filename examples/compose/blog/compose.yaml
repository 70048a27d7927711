# PHP-FPM stores posts in MariaDB, and their pages on a volume from which nginx serves them. `./build DIRECTORY` makes the images.
services:
  db:
    image: localhost/blog-mariadb
    restart: always
    environment: { MARIADB_DATABASE: blog, MARIADB_USER: blog, MARIADB_PASSWORD: example, MARIADB_ROOT_PASSWORD: example }
    volumes: [data:/var/lib/mysql, ./schema.sql:/docker-entrypoint-initdb.d/schema.sql:ro]
    healthcheck:
      test: mariadb -h 127.0.0.1 -u blog -pexample blog -e 'SELECT count(*) FROM posts'
      start_period: 10s
      interval: 10s

  php:
    image: localhost/blog-php
    restart: always
    volumes: [site:/var/www/html]
    depends_on:
      db: { condition: service_healthy }

  web:
    image: localhost/blog-nginx
    restart: always
    volumes: [site:/var/www/html:ro]
    # The redirect leads to the new page, so this passes through all services and the volume.
    healthcheck: { test: busybox wget -qO- http://127.0.0.1/publish.php, interval: 5s, timeout: 3s }
    depends_on: [php]

volumes:
  data:
  site:
