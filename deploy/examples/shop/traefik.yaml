# The shop behind Traefik instead of a route: skep deploy -c compose.yaml -c traefik.yaml
services:
  proxy:
    image: traefik:v3.7
    command:
      - --global.checknewversion=false
      - --global.sendanonymoususage=false
      - --providers.swarm=true
      - --providers.swarm.exposedbydefault=false
      - --providers.swarm.network=shop_front
      - --entrypoints.web.address=:80
      # A virtual IP balances connections. One that is kept open would stay with a task that stops.
      - --serverstransport.maxidleconnsperhost=-1
    ports: ["8080:80"]
    volumes: ["/var/run/docker.sock:/var/run/docker.sock:ro"]
    networks: [front]
    depends_on:
      web: { condition: service_healthy }
    healthcheck:
      # The path is routed to web, because a new Traefik answers 404 until it has read the services.
      test: [CMD, wget, -qO-, "http://127.0.0.1/health"]
      interval: 3s
      start_period: 2m
    deploy:
      replicas: 2
      labels: [skep.publish.local=all]
      update_config: { order: start-first }
      placement: { constraints: [node.role == manager] }

  web:
    x-route: !reset null
    ports: ["3000:3000"]
    deploy:
      update_config: { order: start-first }
      rollback_config: { order: start-first }
      labels:
        - traefik.enable=true
        # Traefik reads the tasks only every 15 s. The virtual IP follows an update at once.
        - traefik.swarm.lbswarm=true
        - traefik.http.routers.web.rule=PathPrefix(`/`)
        - traefik.http.routers.web.entrypoints=web
        - traefik.http.services.web.loadbalancer.server.port=3000
