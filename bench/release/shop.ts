/** A project with an ordinary Compose file, which has no checks and no settings for updates, and its bad releases. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { DOCKERFILE, REPLICAS, STOP } from "../redeploy/project.js";
import { RUN_LABEL } from "../start-events.js";

export const STACK = "shop";
export const SITE = "shop.test";
/** Visitors use this path, and no probe does. */
export const VISITED_PATH = "/orders";

/** What a release has in place of the good version's parts. */
export interface Faults {
  readonly web?: string;
  readonly worker?: string;
  readonly webImage?: string;
}

/** No visitor may notice these. */
export const BROKEN_AT_ONCE: Readonly<Record<string, Faults>> = {
  "a crash at the start": { web: 'throw new Error("broken");' },
  "500 for every request": { web: server("500") },
  // No host of the laboratory has a registry on its loopback.
  "a missing image": { webImage: "127.0.0.1:5000/web:mistyped" },
};

/** The release breaks the path that all visitors use. */
export const MOST_REQUESTS_FAIL = "500 on one path";

/** These go live, and the cluster must undo them by itself. */
export const BROKEN_LATER: Readonly<Record<string, Faults>> = {
  [MOST_REQUESTS_FAIL]: { web: server(`request.url === "${VISITED_PATH}" ? 500 : 200`) },
  "a worker that crashes after 8 s": { worker: "setTimeout(() => process.exit(1), 8000);" },
};

export function writeShop(folder: string, faults: Faults): void {
  const { web = server("200"), webImage, worker = "setInterval(() => {}, 60000);" } = faults;
  for (const [service, program] of Object.entries({ web, worker })) {
    mkdirSync(join(folder, service), { recursive: true });
    writeFileSync(join(folder, service, "Dockerfile"), DOCKERFILE);
    writeFileSync(join(folder, service, "main.cjs"), `${STOP}\n${program}`);
  }
  const labels = { [RUN_LABEL]: STACK };
  const services = {
    web: {
      ...(webImage === undefined ? { build: "web" } : { image: webImage }),
      labels,
      deploy: { replicas: REPLICAS },
      "x-route": `${SITE}:3000`,
    },
    worker: { build: "worker", labels },
  };
  writeFileSync(join(folder, "compose.yaml"), JSON.stringify({ name: STACK, services }));
}

/** The clients of routes expect a version in each answer, and a WebSocket that echoes. */
export function server(statusExpression: string): string {
  return String.raw`
require("http")
  .createServer((request, response) => response.writeHead(${statusExpression}).end('{"version":"1"}'))
  .on("upgrade", (_request, socket) => {
    socket.write("HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n");
    socket.on("error", () => {}).pipe(socket);
  })
  .listen(3000);`;
}
