#!/bin/sh
# Replaces the A and AAAA records of all names in one update, which the server applies atomically.
set -euf
: "${SKEP_ROUTER_NODES:?this script needs the schedule @routers}"

update=$(
  echo "server $DNS_SERVER $DNS_PORT"
  echo "zone ${DNS_ZONE%.}."
  for name in $DNS_NAMES; do
    name=${name%.}.
    echo "update delete $name A"
    echo "update delete $name AAAA"
    for address in $SKEP_ROUTER_IPV4; do echo "update add $name $DNS_TTL A $address"; done
    for address in $SKEP_ROUTER_IPV6; do echo "update add $name $DNS_TTL AAAA $address"; done
  done
  echo send
)

# Over TCP, and without retries: Skep retries with the addresses that are current then.
echo "$update" | knsupdate -v -t 5 -r 0 -k /run/secrets/tsig_key
echo "$DNS_NAMES: $SKEP_ROUTER_IPV4 $SKEP_ROUTER_IPV6"
