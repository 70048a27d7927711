# The source of a bind mount is resolved on the host, and the links inside it in the container.
services:
  links:
    image: box
    volumes: ["./current:/app"]
    command: sh -c '/app/bin/tool; ls /app/lib/up/; readlink /app/out; cat /app/out 2>&1; /app/echo absolute'
