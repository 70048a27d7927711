#!/bin/sh
# Increments a counter five times a second, and fails if it does not grow.
last=0
while sleep 0.2; do
  count=$(timeout 1 redis-cli -h store incr count 2> /dev/null)
  case $count in '' | *[!0-9]*) continue ;; esac
  if [ "$count" -le "$last" ]; then
    echo "lost: the counter was $last, and is $count after another increment"
    exit 1
  fi
  last=$count
done
