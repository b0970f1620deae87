#!/bin/sh
# Replaces the A and AAAA records of all names in one batch, which Route 53 applies atomically.
set -euf
: "${SKEP_ROUTER_NODES:?this script needs the schedule @routers}"

route53() {
  aws route53 "$@" --hosted-zone-id "$HOSTED_ZONE_ID" --output json --cli-connect-timeout 5
}

# Arguments: NAME TYPE ADDRESSES
add_change() {
  records=
  for address in $3; do records="$records,{\"Value\":\"$address\"}"; done
  if [ -n "$records" ]; then
    action=UPSERT
    set="{\"Name\":\"$1\",\"Type\":\"$2\",\"TTL\":$DNS_TTL,\"ResourceRecords\":[${records#,}]}"
  else
    # A deletion must quote the present records. Route 53 lists the star of a wildcard as \052.
    action=DELETE
    listed=$(echo "$1" | sed 's/^\*/\\052/')
    set=$(route53 list-resource-record-sets \
      --query "ResourceRecordSets[?(Name=='$1' || Name=='$listed') && Type=='$2'] | [0]")
  fi
  [ "$set" = null ] || changes="$changes,{\"Action\":\"$action\",\"ResourceRecordSet\":$set}"
}

changes=
for name in $(echo "$DNS_NAMES" | tr '[:upper:]' '[:lower:]'); do
  add_change "${name%.}." A "$SKEP_ROUTER_IPV4"
  add_change "${name%.}." AAAA "$SKEP_ROUTER_IPV6"
done
route53 change-resource-record-sets --change-batch "{\"Changes\":[${changes#,}]}"
