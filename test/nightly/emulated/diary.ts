/** A stack that appends numbered lines to a file in its volume, and a visitor who remembers which it has acknowledged. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { expect } from "vitest";

import { SECOND_MS } from "../../../shared/core/time.js";
import { addressOf, type DebianHosts } from "../../e2e/debian-hosts/debian-hosts.js";
import { eventually } from "../../e2e/eventually.js";
import { IMAGE, type Site } from "../../release/boot/site.js";

export const VOLUME = "diary_data";

const PAGE = `#!/bin/sh -e
echo "$QUERY_STRING" >>/data/lines
sync /data/lines /data
printf 'Content-Type: text/plain\\r\\n\\r\\n'
cat /data/lines
`;

const COMPOSE = `name: diary
services:
  web:
    image: ${IMAGE}
    command: httpd -f -p 8000 -h /www
    stop_signal: SIGKILL
    ports: ["8080:8000"]
    volumes: ["data:/data"]
    configs: [{ source: page, target: /www/cgi-bin/index.cgi, mode: 0555 }]
configs:
  page: { file: page }
volumes:
  data:
`;

export class Diary {
  readonly #hosts: DebianHosts;
  readonly #site: Site;
  readonly #acknowledged: string[] = [];
  #count = 0;

  constructor(hosts: DebianHosts, site: Site) {
    this.#hosts = hosts;
    this.#site = site;
  }

  /** @param topLines are added to the Compose file */
  async deploy(topLines = ""): Promise<void> {
    const { share } = this.#hosts.ssh.laptop;
    writeFileSync(join(share, "compose.yaml"), `${topLines}\n${COMPOSE}`);
    writeFileSync(join(share, "page"), PAGE);
    const flags = ["--resolve-image", "never", "--compose-file", "/mnt/compose.yaml"];
    await this.#site.skep("deploy", ...flags);
  }

  /** Writes a line as soon as the stack answers. The file must then have each line that was ever acknowledged. */
  async expectAllLines(): Promise<void> {
    const lines = await eventually("the diary answers", () => this.#write(), this.#hosts.limitMs);
    expect(this.#acknowledged.filter((line) => !lines.includes(line))).toEqual([]);
  }

  async writeDuring(work: () => Promise<void>): Promise<void> {
    const ended = new AbortController();
    const keepWriting = async (): Promise<void> => {
      while (!ended.signal.aborted) {
        await this.#write();
        await sleep(SECOND_MS / 2);
      }
    };
    await Promise.all([work().finally(() => ended.abort()), keepWriting()]);
  }

  /** @returns the lines of the file; undefined if the new one was not acknowledged */
  async #write(): Promise<string[] | undefined> {
    const line = String(++this.#count);
    const url = `http://${addressOf("host1")}:8080/cgi-bin/index.cgi?${line}`;
    const { code, stdout } = await this.#hosts.ssh.program("curl").run(["-fsm", "10", url]);
    const lines = stdout.split("\n");
    if (code !== 0 || !lines.includes(line)) return undefined;
    this.#acknowledged.push(line);
    return lines;
  }
}
