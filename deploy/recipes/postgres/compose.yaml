# PostgreSQL that survives the loss of any one of three hosts. `skep docs guides/postgres` shows its guide.
# Connect to db:5432, as the user app to the database app, with the secret db_password.

# Skep checks a task on its first network, in the order of their names.
x-private-network: &private-network 0-${COMPOSE_PROJECT_NAME:?}_db-private

x-member: &member
  build: { context: ., x-reuse: true } # built again only when its files have changed
  init: true
  x-min-available: 2
  deploy:
    replicas: 3 # the scripts in programs/ count on exactly three
    labels: { skep.volumes.replicated: "true" } # the others fill a member that starts empty
    placement: { max_replicas_per_node: 1 }
    update_config: { order: stop-first }

# Neither service has a health check, because that would stop a member while it changes its role.
services:
  db:
    <<: *member
    hostname: "db-{{.Task.Slot}}"
    environment:
      DB_NETWORK: *private-network
      DB_FORMER_PASSWORD_MINUTES: ${DB_FORMER_PASSWORD_MINUTES:-30}
    networks: [db-private, default]
    secrets: [db_password, db_admin_password, db_archive]
    volumes: ["db-member:/data"]
    shm_size: 256M
    stop_grace_period: 2m
    x-ready: { cmd: [db-ready], interval: 2s, retries: 2 }
    x-primary: { path: /primary, port: 8008, alias: db }

  db-etcd:
    <<: *member
    command: [etcd-start]
    hostname: "db-etcd-{{.Task.Slot}}"
    environment:
      DB_FAST_FAILOVER: ${DB_FAST_FAILOVER:-true}
      # The members of a removed service may still be stopping, and must not join a new cluster.
      ETCD_INITIAL_CLUSTER_TOKEN: "{{.Service.ID}}"
    networks: [db-private]
    volumes: ["db-etcd-member:/data"]
    x-ready: { path: /health, port: 2379, interval: 2s, retries: 2, deadline: 1h }

networks:
  db-private: # etcd asks for no password: attach nothing else
    internal: true
    name: *private-network

volumes:
  db-member:
    x-backup:
      replicated: true
      schedule: "30 2 * * *"
      verify: "0 5 * * 0"
      dump: db-await-replay; pg_dump --format=custom --compress=0 app
      load: db-load
      check: pg_amcheck --install-missing app
      archive: db-archive # off until you run `skep backup archive`
      archive_secret: db_archive
  db-etcd-member:

secrets:
  db_password: { x-generate: true }
  db_admin_password: { x-generate: true }
  db_archive: { x-generate: true }
