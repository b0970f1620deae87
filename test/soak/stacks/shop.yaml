# What the soak adds to the example shop.
services:
  web:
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
