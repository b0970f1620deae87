# Ten services that need each other: each is healthy only if its secrets, configs, volumes and
# networks are there.
name: ten

x-server: &server
  image: skep/busybox:1
  command: httpd -f -p 80 -h /srv
  stop_signal: SIGKILL # as PID 1, busybox ignores SIGTERM
  healthcheck: &healthy
    test: wget -q -O /dev/null http://127.0.0.1/
    interval: 3s # each check starts a process
    start_period: 20s
  configs: [{ source: page, target: /srv/index.html }]
  deploy: &deploy
    update_config: &update { monitor: 1s, order: start-first, failure_action: rollback }
    rollback_config: { monitor: 1s }
    restart_policy: { delay: 100ms }

services:
  db:
    <<: *server
    command: sh -c 'cp /run/secrets/password /srv/data/; exec httpd -f -p 80 -h /srv'
    volumes: ["data:/srv/data"]
    deploy: &stop-first { <<: *deploy, update_config: { <<: *update, order: stop-first } }
    secrets: [password]
    networks: [back]

  migrate:
    image: skep/busybox:1
    command: sh -c 'wget -q -O - http://db/data/password | cmp - /run/secrets/password'
    secrets: [password]
    networks: [back]
    depends_on: { db: { condition: service_healthy } }

  api:
    <<: *server
    command: ${API_COMMAND:-httpd -f -p 80 -h /srv}
    secrets: [{ source: password, target: db-password, mode: 0400 }]
    networks: { back, front: { aliases: [backend] } }
    deploy: { <<: *deploy, replicas: 3 }
    depends_on: { migrate: { condition: service_completed_successfully } }

  web:
    <<: *server
    environment: { VERSION: "${WEB_VERSION:-1}" }
    healthcheck: { <<: *healthy, test: wget -q -O /dev/null http://backend/ }
    networks: [front]
    ports: ["8080:80"]
    deploy: { <<: *deploy, replicas: 2 }
    depends_on: [api]

  cache:
    <<: *server
    volumes: [{ type: tmpfs, target: /cache, tmpfs: { size: 1m } }]
    networks: [back]

  worker:
    <<: *server
    networks: [back]
    deploy: { <<: *deploy, replicas: 2 }

  agent:
    <<: *server
    hostname: "{{.Node.Hostname}}"
    healthcheck: { <<: *healthy, test: "hostname | grep -q ^host[123]$$" }
    volumes: [/etc:/host/etc:ro]
    networks: [monitoring]
    deploy: { <<: *deploy, mode: global }

  metrics:
    <<: *server
    deploy: *stop-first
    healthcheck: { <<: *healthy, test: wget -q -O /dev/null http://tasks.agent/ }
    volumes: ["metrics:/metrics"]
    networks: [monitoring]

  search:
    <<: *server
    volumes: [/index]
    networks: [back]

  mail:
    <<: *server
    secrets: [password]
    networks: [back]

networks:
  front: { attachable: true }
  back: { internal: true }
  monitoring:

volumes:
  data:
  metrics: { labels: { backup: "no" } }

secrets:
  password: { file: password.txt }

configs:
  page: { file: page.html, template_driver: golang }
