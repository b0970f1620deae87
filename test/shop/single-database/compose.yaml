# The shop's application with one PostgreSQL on a volume. etcd is here to test host names and volumes per slot.
name: shop

x-app: &app
  image: ${APP_IMAGE:-shop/app}
  build:
    context: ../../../deploy/examples/shop/app
    args: [VERSION]
  secrets: [db_password]
  environment:
    PGHOST: db
    PGUSER: postgres
    PGPASSWORD_FILE: /run/secrets/db_password
    CACHE_HOST: cache

services:
  web:
    <<: *app
    x-route: ${DOMAIN:-shop.test}:3000
    networks: [front, back]
    depends_on:
      db: { condition: service_healthy }
      cache: { condition: service_started }
      migrate: { condition: service_completed_successfully }
    deploy:
      replicas: 3
      update_config: { failure_action: rollback }
      resources: { limits: { memory: 256M } }

  migrate:
    <<: *app
    command: [node, migrate.js]
    restart: "no"
    networks: [back]
    depends_on:
      db: { condition: service_healthy }

  db:
    image: postgres:18
    pull_policy: missing # a new image under this tag does not restart the database
    environment:
      POSTGRES_PASSWORD_FILE: /run/secrets/db_password
    secrets: [db_password]
    volumes: ["pgdata:/var/lib/postgresql"]
    networks: [back]
    healthcheck:
      # Over TCP, because the server that initializes a new database only listens on a socket.
      test: [CMD, pg_isready, --host=127.0.0.1, --username=postgres, --timeout=20]
      interval: 5s
      retries: 5
      start_period: 2m

  cache:
    image: valkey/valkey:9
    pull_policy: missing
    networks: [back]

  etcd:
    image: gcr.io/etcd-development/etcd:v3.6.5
    hostname: "etcd-{{.Task.Slot}}"
    environment:
      ETCD_NAME: "etcd-{{.Task.Slot}}"
      ETCD_DATA_DIR: /data
      ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
      ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: "http://etcd-{{.Task.Slot}}:2380"
      ETCD_ADVERTISE_CLIENT_URLS: "http://etcd-{{.Task.Slot}}:2379"
      ETCD_INITIAL_CLUSTER: etcd-1=http://etcd-1:2380,etcd-2=http://etcd-2:2380,etcd-3=http://etcd-3:2380
      ETCD_HEARTBEAT_INTERVAL: 500
      ETCD_ELECTION_TIMEOUT: 4000
    volumes: ["etcd:/data"]
    networks: [back]
    healthcheck:
      # It needs a quorum. The members find each other by their host names before they are healthy.
      test: [CMD, etcdctl, endpoint, health, --command-timeout=20s]
      interval: 10s
      start_period: 2m
    deploy:
      replicas: 3
      placement: { max_replicas_per_node: 1 }

networks:
  front:
  back: { attachable: true }

volumes:
  pgdata:
  etcd: { name: "shop_etcd-{{.Task.Slot}}" }

secrets:
  db_password: { external: true, name: shop_db_password }
