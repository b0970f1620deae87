/** A stack of servers, with Prometheus and a proxy that have to find them. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { NGINX_IMAGE } from "./nginx-image.js";
import { prometheusConfig } from "./prometheus.js";

const IMAGE = "skep/busybox:1";
const SOCKET = "/var/run/docker.sock";
/** Completes the requests in progress before it ends. */
const serve = (lingerS: number): string => `
  hostname > /index.html
  echo 'shop_up 1' > /metrics
  httpd -f -p 80 -h / &
  trap 'sleep ${lingerS}' TERM
  wait
`;
export const PROXY_PORT = 8080;

/**
 * One page from the virtual address of `web`, and one from the addresses of its tasks. nginx looks
 * up a name in a variable for each request, and all others when it starts.
 */
const NGINX_CONFIG = `
error_log stderr;
events {}
http {
  access_log off;
  resolver 127.0.0.11;
  resolver_timeout 10s;
  server {
    listen 80;
    location = /service { set $service web; proxy_pass http://$service/; }
    location = /tasks { set $tasks tasks.web; proxy_pass http://$tasks/; }
    location = /fixed { proxy_pass http://web/; }
  }
}
`;

/**
 * Writes the stack file and its configs.
 * @param prometheus path of the program
 * @param lingerS how long servers still answer after their stop signal
 * @returns the path of the stack file
 */
export function writeDiscoveryStack(folder: string, prometheus: string, lingerS: number): string {
  const path = join(folder, "stack.yml");
  writeFileSync(join(folder, "prometheus.yml"), prometheusConfig(SOCKET));
  writeFileSync(join(folder, "nginx.conf"), NGINX_CONFIG);
  writeFileSync(path, JSON.stringify(stackWith(prometheus, lingerS))); // JSON is YAML.
  return path;
}

function stackWith(prometheus: string, lingerS: number): object {
  const common = { networks: ["front"], stop_grace_period: "1m" };
  const server = { ...common, image: IMAGE, command: ["sh", "-c", serve(lingerS)] };
  const onManager = { constraints: ["node.role==manager"] };
  return {
    version: "3.8",
    services: {
      web: {
        ...server,
        labels: { tier: "front" },
        deploy: { replicas: 2, labels: { team: "shop" } },
      },
      api: {
        ...server,
        ports: ["8081:80"],
        deploy: { labels: { "traefik.swarm.lbswarm": "true" } },
      },
      agent: {
        ...server,
        ports: [{ target: 80, published: 9100, mode: "host" }],
        deploy: { mode: "global" },
      },
      prometheus: {
        ...common,
        image: IMAGE,
        command: ["prometheus", "--config.file=/prometheus.yml", "--storage.tsdb.path=/data"],
        volumes: [
          `${SOCKET}:${SOCKET}:ro`,
          `${prometheus}:/bin/prometheus:ro`,
          ...["/lib", "/lib64"].map((path) => `${path}:${path}:ro`),
        ],
        configs: [{ source: "prometheus", target: "/prometheus.yml" }],
        deploy: { placement: onManager },
      },
      proxy: {
        ...common,
        image: NGINX_IMAGE,
        stop_signal: "SIGQUIT", // as in nginx's own image: completes the requests in progress
        ports: [`${PROXY_PORT}:80`],
        configs: [{ source: "nginx", target: "/etc/nginx/nginx.conf" }],
        deploy: { placement: onManager, update_config: { order: "start-first", monitor: "1s" } },
      },
    },
    networks: { front: {} },
    configs: { prometheus: { file: "./prometheus.yml" }, nginx: { file: "./nginx.conf" } },
  };
}
