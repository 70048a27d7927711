# A writer and a read-only reader see one file system, with the first image's files: contents, inodes and owners.
services:
  writer:
    image: case
    user: app
    volumes: ["html:/html", "signs:/tmp"]
    command:
      - sh
      - -ec
      - |
        cd /html
        echo first > log
        stat -c '%i %y' log > seen
        until [ -e /tmp/opened ]; do sleep 0.1; done
        echo second >> log
        rm log
        printf '#!/bin/sh\necho installed\n' > new
        chmod +x new
        mv new tool
  reader:
    image: box
    depends_on: [writer]
    volumes: ["html:/srv/www:ro", "signs:/tmp"]
    command:
      - sh
      - -c
      - |
        cd /srv/www
        until [ -s seen ]; do sleep 0.1; done
        stat -c '%n %u %a' . deep/page log
        stat -c '%i %y' log | cmp - seen && echo same inode
        touch other 2>&1
        exec 3< log
        touch /tmp/opened
        until [ -e tool ]; do sleep 0.1; done
        cat deep/page - <&3
        ls
  tool:
    image: box
    depends_on: {writer: {condition: service_completed_successfully}}
    volumes: ["html:/tools"]
    command: /tools/tool
volumes: {html: {}, signs: {}}
