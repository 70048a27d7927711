# A volume inside another mount begins with the image's files, and has its own mode.
services:
  in-bind:
    image: case
    volumes: ["./src:/app", /app/modules]
    command: sh -c 'ls /app; cat /app/modules/m'
  in-read-only:
    image: case
    volumes: ["./fixed:/app:ro", /app/modules]
    command: sh -c 'touch /app/new /app/modules/new 2>&1; ls /app/modules'
  in-tmpfs:
    image: case
    tmpfs: [/scratch]
    volumes: ["./conf:/scratch/deep/conf:ro"]
    command: cat /scratch/deep/conf/setting
