# `volumes_from` shares anonymous volumes, also those of the image. Compose ignores `:ro`.
services:
  app:
    image: case
    volumes: [/anonymous]
    command: sh -c 'echo app | tee -a /declared/file /anonymous/file'
  web:
    image: box
    depends_on: {app: {condition: service_completed_successfully}}
    volumes_from: ["app:ro"]
    command: sh -c 'cat /declared/file /anonymous/file; touch /declared/new 2>&1'
