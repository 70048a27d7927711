# The stop signal is that of the service, of its image, or SIGTERM. The kill follows after the grace period.
# Each has a grace period, because podman's API kills at once without one. Docker's default is ten seconds.
x-service: &service
  image: box
  stop_grace_period: 10s
  command:
    - sh
    - -c
    - |
      for name in TERM QUIT USR1; do trap "echo $$name; sleep $${DRAIN:-0}; echo drained; exit" $$name; done
      sleep 999 & wait
services:
  default: { <<: *service }
  image: { <<: *service, image: case }
  own: { <<: *service, image: case, stop_signal: SIGUSR1 }
  short: { <<: *service, environment: [DRAIN=7], stop_grace_period: 2s }
  long: { <<: *service, environment: [DRAIN=13], stop_grace_period: 1m }
