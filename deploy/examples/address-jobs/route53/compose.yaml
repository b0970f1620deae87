# Keeps A and AAAA records at the healthy routers, in Amazon Route 53.
# See `skep docs address-details address-jobs`.
name: route53

services:
  update:
    image: amazon/aws-cli
    x-schedule: "@routers"
    entrypoint: [sh, /update.sh]
    environment:
      HOSTED_ZONE_ID: ${HOSTED_ZONE_ID:?the id of the hosted zone}
      DNS_NAMES: ${DNS_NAMES:?the full names, separated by spaces}
      DNS_TTL: ${DNS_TTL:-30}
      AWS_SHARED_CREDENTIALS_FILE: /run/secrets/aws_credentials
      AWS_DEFAULT_REGION: us-east-1
      AWS_EC2_METADATA_DISABLED: "true"
    configs: [update.sh]
    secrets: [aws_credentials]
    network_mode: bridge
    stop_grace_period: 1s # the next run waits for this one

configs:
  update.sh: { file: update.sh }

secrets:
  aws_credentials: { external: true }
