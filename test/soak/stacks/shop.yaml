# What the soak adds to the example shop.
services:
  web:
    # Each health check of Docker starts runc, on processors that three hosts share. The uploads keep theirs.
    healthcheck: { disable: true }
    x-watch: 1m
    deploy:
      labels:
        soak.version: ${VERSION}
  migrate: { x-watch: 1m }
  db: { x-watch: 1m }
  db-etcd: { x-watch: 1m }
  cache: { x-watch: 1m }

volumes:
  db-member:
    x-backup: { schedule: "1-59/3 * * * *" }
