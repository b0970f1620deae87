name: shop

x-app: &app
  image: ${APP_IMAGE:-shop/app}
  build:
    context: app
    args: [VERSION]
  secrets: [db_password]
  environment:
    PGHOST: db
    PGUSER: app
    PGDATABASE: app
    PGPASSWORD_FILE: /run/secrets/db_password
    CACHE_HOST: cache

services:
  web:
    <<: *app
    x-route: ${DOMAIN:-shop.test}:3000
    networks: [front, default]
    depends_on:
      db: { condition: service_healthy }
      migrate: { condition: service_completed_successfully }
    deploy:
      replicas: 3
      update_config: { failure_action: rollback }
      resources: { limits: { memory: 256M } }

  migrate:
    <<: *app
    command: [node, migrate.js]
    restart: "no"
    depends_on:
      db: { condition: service_healthy }

  db:
    x-postgres: true # three members, and the secret db_password

  cache:
    image: valkey/valkey:9
    pull_policy: missing # a new image under this tag does not restart the cache

networks:
  front: # for a proxy, which need not reach the database: see traefik.yaml
