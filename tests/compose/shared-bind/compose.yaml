# Bind mounts of a directory, of a part of it and of one file are shared. A volume inside them is not.
services:
  first:
    image: box
    working_dir: /app/work
    volumes: ["./project:/app", /app/public/own, "./single:/single"]
    command: sh -c 'cd ../public; echo first | tee -a old new own/file /single'
  second:
    image: box
    depends_on: {first: {condition: service_completed_successfully}}
    volumes: ["./project/public:/www:ro", "./single:/etc/single:ro"]
    command: sh -c 'find /www | sort; cat /www/old /etc/single'
