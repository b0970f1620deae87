#!/bin/sh
# Moves the floating IP, unless a healthy router has it. Each node must have the name of its server.
# UNTRIED: this script has never run against Hetzner.
set -euf
: "${SKEP_ROUTER_NODES:?this script needs the schedule @routers}"

# Arguments: PATH FILTER [OPTIONS OF CURL]
api() {
  path=$1 filter=$2
  shift 2
  response=$(echo "Authorization: Bearer $(cat "$HCLOUD_TOKEN_FILE")" |
    curl --silent --show-error --fail --max-time 10 --header @- "$@" "$HCLOUD_ENDPOINT$path") || exit
  printf %s "$response" | jq --raw-output "$filter"
}

holder=$(api "/floating_ips/$FLOATING_IP_ID" .floating_ip.server)
target=
for node in $SKEP_ROUTER_NODES; do
  server=$(api "/servers?name=$node" '.servers[0].id // empty')
  if [ "$server" = "$holder" ]; then
    echo "the address stays with $node"
    exit
  fi
  target=${target:-$server}
done
: "${target:?no server has the name of a healthy router: $SKEP_ROUTER_NODES}"

action=$(api "/floating_ips/$FLOATING_IP_ID/actions/assign" .action.id --json "{\"server\":$target}")
status=running
while [ "$status" = running ]; do
  sleep 1
  status=$(api "/actions/$action" .action.status)
done
echo "assignment to server $target: $status"
[ "$status" = success ]
