/** A small site on two hosts that boot Debian, and what its visitors and its operator see. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect } from "vitest";

import { packImage } from "../../../deploy/provision/image.mjs";
import { shellWord } from "../../../shared/core/shell-word.js";
import { ROUTER_SERVICE } from "../../../shared/model/router.js";
import {
  addressOf,
  type DebianHosts,
  HOST_LIMIT_MS,
  OUTSIDE,
} from "../../e2e/debian-hosts/debian-hosts.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { provideRouterArchive, ROUTER_LABEL } from "../../routes/router-image.js";

export const NAMES = ["host1", "host2"];
export const IMAGE = "registry.test/busybox:1";

const ROUTER_IMAGE = "registry.test/caddy:2";
const SECRET = "honey";
const GREETING = "hello from outside";
const OUTSIDE_SERVER = `http.createServer((_, response) => response.end("${GREETING}")).listen(80)`;

/** The page shows the secret of the other host's task, through the overlay, and the outside's answer. */
const PAGE = `#!/bin/sh
printf 'Content-Type: text/plain\\r\\n\\r\\n'
timeout 15 wget -qO- http://store:8000/word 2>&1
timeout 15 wget -qO- http://${OUTSIDE}/ 2>&1
`;

/** The secret has the uid of `admin`, whose files in /dev/shm logind removes after a logout. */
const COMPOSE = `name: site
services:
  web:
    image: ${IMAGE}
    command: httpd -f -p 8000 -h /www
    stop_signal: SIGKILL
    x-route: site.test:8000
    configs: [{ source: page, target: /www/cgi-bin/index.cgi, mode: 0555 }]
    deploy: { placement: { constraints: [node.hostname == host2] } }
  store:
    image: ${IMAGE}
    command: httpd -f -p 8000 -h /run/secrets
    stop_signal: SIGKILL
    user: "1000:1000"
    ports: ["8080:8000"]
    secrets: [{ source: word, uid: "1000", gid: "1000", mode: 0400 }]
    deploy: { placement: { constraints: [node.hostname == host1] } }
configs:
  page: { file: page }
secrets:
  word: { file: word }
`;

export class Site {
  readonly #hosts: DebianHosts;

  constructor(hosts: DebianHosts) {
    this.#hosts = hosts;
  }

  /** Runs `skep` on the laptop. @returns its output */
  async skep(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.#hosts.ssh.skep.run(args);
    expect(code, stdout + stderr).toBe(0);
    return stdout.trim();
  }

  async deploy(): Promise<void> {
    const { laptop } = this.#hosts.ssh;
    laptop.program(process.execPath).start(["-e", OUTSIDE_SERVER]);
    await this.importImage(IMAGE, await packImage());
    await this.importImage(
      ROUTER_IMAGE,
      readFileSync(await provideRouterArchive()),
      shellWord(ROUTER_LABEL),
    );
    writeFileSync(join(laptop.share, "compose.yaml"), COMPOSE);
    writeFileSync(join(laptop.share, "page"), PAGE);
    writeFileSync(join(laptop.share, "word"), `${SECRET}\n`);
    await this.skep("router", "update", "--image", ROUTER_IMAGE);
    await this.skep("deploy", "--resolve-image", "never", "--compose-file", "/mnt/compose.yaml");
    writeFileSync(join(laptop.share, "ca.pem"), await this.skep("route", "ca"));
  }

  /** Visits the route and the published port at each host. */
  async expectAnswers(): Promise<void> {
    const curl = this.#hosts.ssh.program("curl", "-fsS", "--max-time", "40");
    for (const address of NAMES.map(addressOf)) {
      const router = ["--cacert", "/mnt/ca.pem", "--connect-to", `::${address}:`];
      expect(await curl.output([...router, "https://site.test/"])).toBe(`${SECRET}\n${GREETING}`);
      expect(await curl.output([`http://${address}:8080/word`])).toBe(SECRET);
    }
  }

  untilItAnswers(): Promise<void> {
    return eventuallyPasses(() => this.expectAnswers(), HOST_LIMIT_MS);
  }

  /** The result changes when a task of the site or a router is replaced, as on a node that is down. */
  async tasks(): Promise<string[]> {
    const services = ["site_web", "site_store", ROUTER_SERVICE];
    const ids = await this.skep(
      "service",
      "ps",
      "--quiet",
      "--filter=desired-state=running",
      ...services,
    );
    return ids.split("\n").sort();
  }

  async importImage(image: string, archive: Buffer, flags = ""): Promise<void> {
    await Promise.all(
      NAMES.map((name) => this.#hosts.on(name, `docker import ${flags} - ${image}`, archive)),
    );
  }
}
