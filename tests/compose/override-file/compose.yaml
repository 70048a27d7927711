# The override file is merged without being named, also if it has the other prefix and extension.
services:
  app:
    image: box
    environment: { KEPT: base, REPLACED: base }
    command: sh -c 'echo $$KEPT $$REPLACED $$ADDED'
