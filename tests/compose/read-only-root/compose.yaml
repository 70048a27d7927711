# A read-only root leaves volumes and memory writable. Each mount has its type and device.
services:
  app: { image: box, read_only: true, user: app, tmpfs: [/memory], command: sh -c 'touch /file /memory/file 2>&1' }
  root:
    image: box
    read_only: true
    tmpfs: [/memory]
    volumes: [/data, /other, "./try.sh:/try.sh:ro", "frozen:/data/frozen:ro"]
    command: sh /try.sh
volumes:
  frozen:
