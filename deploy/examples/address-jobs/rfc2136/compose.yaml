# Keeps A and AAAA records at the healthy routers, on a DNS server that takes updates (RFC 2136).
# See `skep docs address-details address-jobs`.
name: rfc2136

services:
  update:
    build: .
    x-schedule: "@routers"
    entrypoint: [sh, /update.sh]
    environment:
      DNS_SERVER: ${DNS_SERVER:?the primary name server}
      DNS_PORT: ${DNS_PORT:-53}
      DNS_ZONE: ${DNS_ZONE:?the zone, such as example.com}
      DNS_NAMES: ${DNS_NAMES:?the full names, separated by spaces}
      DNS_TTL: ${DNS_TTL:-30}
    configs: [update.sh]
    secrets: [tsig_key]
    network_mode: bridge
    stop_grace_period: 1s # the next run waits for this one

configs:
  update.sh: { file: update.sh }

secrets:
  tsig_key: { external: true }
