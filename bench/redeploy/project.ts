/** A developer's project: a routed application with three replicas, and a worker that is built too. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { RUN_LABEL } from "../start-events.js";

export const REPLICAS = 3;
/** Both services are built on this image, which the benchmark tags. */
export const BASE_IMAGE = "localhost/redeploy-base";

export const STOP = 'process.on("SIGTERM", () => process.exit());';
export const DOCKERFILE = `FROM ${BASE_IMAGE}\nCOPY main.cjs /\nCMD ["node", "/main.cjs"]\n`;

export class Project {
  readonly name: string;
  readonly folder: string;
  #version = 0;

  constructor(parent: string, name: string) {
    this.name = name;
    this.folder = join(parent, name);
    const web = {
      build: "web",
      labels: { [RUN_LABEL]: name },
      depends_on: ["worker"],
      deploy: { replicas: REPLICAS },
      "x-route": `${name}.test:3000`,
    };
    this.#write("compose.yaml", JSON.stringify({ services: { web, worker: { build: "worker" } } }));
    for (const service of ["web", "worker"]) this.#write(`${service}/Dockerfile`, DOCKERFILE);
    this.#write("worker/main.cjs", `${STOP} setInterval(() => {}, 60000);`);
    this.edit();
  }

  /** The line with which the last edit answers every request. */
  get answer(): string {
    return `${this.name} ${this.#version}`;
  }

  /** Changes one file of the application, to a text that no build has seen. */
  edit(): void {
    this.#version++;
    const answer = `response.end("${this.answer}\\n")`;
    const server = `require("http").createServer((_, response) => ${answer}).listen(3000);`;
    this.#write("web/main.cjs", `${STOP} ${server}`);
  }

  #write(name: string, text: string): void {
    const path = join(this.folder, name);
    mkdirSync(join(path, ".."), { recursive: true });
    writeFileSync(path, text);
  }
}
