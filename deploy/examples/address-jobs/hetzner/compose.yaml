# Keeps a floating IP of Hetzner Cloud at a healthy router. UNTRIED: it has never run against Hetzner.
# See `skep docs address-details address-jobs`.
name: hetzner

services:
  update:
    build: .
    x-schedule: "@routers"
    entrypoint: [sh, /update.sh]
    environment:
      FLOATING_IP_ID: ${FLOATING_IP_ID:?the number of the floating IP}
      HCLOUD_ENDPOINT: ${HCLOUD_ENDPOINT:-https://api.hetzner.cloud/v1}
      HCLOUD_TOKEN_FILE: /run/secrets/hcloud_token
    configs: [update.sh]
    secrets: [hcloud_token]
    network_mode: bridge
    stop_grace_period: 1s # the next run waits for this one

configs:
  update.sh: { file: update.sh }

secrets:
  hcloud_token: { external: true }
