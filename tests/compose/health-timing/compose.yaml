# Each service prints the seconds after its start at which its probes have begun.
x-service: &service
  image: box
  command: sh -c 'start=$$(date +%s); sleep 65; for at in $$(cat /tmp/probes); do echo $$((at - start)); done | xargs'
x-passes: &passes date +%s >> /tmp/probes
x-fails: &fails date +%s >> /tmp/probes; false
x-slow: &slow date +%s >> /tmp/probes; exec sleep 8
services:
  defaults: { <<: *service, healthcheck: { test: *passes } }
  image: { <<: *service, image: case }
  no-period: { <<: *service, healthcheck: { test: *passes, interval: 25s, start_interval: 1s } }
  period-fails: { <<: *service, healthcheck: { test: *fails, start_period: 12s } }
  period-passes: { <<: *service, healthcheck: { test: *passes, start_period: 1m, interval: 25s } }
  slow: { <<: *service, healthcheck: { test: *slow, interval: 20s } }
  timeout: { <<: *service, healthcheck: { test: *slow, interval: 20s, timeout: 3s } }
