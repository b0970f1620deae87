/** A stack whose PostgreSQL on one host sends a row to a client on the other host, again and again. */
import { randomBytes } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { provideArchives } from "../../../deploy/demo/shop/archives.js";
import { RECIPES } from "../../../deploy/demo/shop/recipes.js";
import { shellWord } from "../../../shared/core/shell-word.js";
import { addressOf, type DebianHosts, HOST_LIMIT_MS } from "../../e2e/debian-hosts/debian-hosts.js";
import { eventually } from "../../e2e/eventually.js";
import { capturePackets, type Wire } from "../../network/capture.js";
import type { Site } from "./site.js";

const IMAGE = "registry.test/postgres:18";

/** The file says nothing about networks. The client's task ends if its one connection breaks. */
function composeFile(name: string, row: string): string {
  return `name: ${name}
services:
  db:
    image: ${IMAGE}
    environment: { POSTGRES_PASSWORD_FILE: /run/secrets/password }
    secrets: [password]
    stop_signal: SIGKILL
    deploy: { placement: { constraints: [node.hostname == host1] } }
  client:
    image: ${IMAGE}
    environment: { PGHOST: db }
    secrets: [password]
    stop_signal: SIGKILL
    command:
      - sh
      - -c
      - |
        until pg_isready --quiet; do sleep 3; done
        PGPASSWORD=$$(cat /run/secrets/password) psql --tuples-only --set ON_ERROR_STOP=1 <<'SQL'
        create temporary table cards as select '${row}' as number;
        select number from cards \\watch 3
        SQL
    deploy: { placement: { constraints: [node.hostname == host2] } }
secrets:
  password: { file: word }
`;
}

export class Ledger {
  readonly #name: string;
  readonly #hosts: DebianHosts;
  readonly #site: Site;
  readonly #row = randomBytes(8).toString("hex");

  static async importImage(site: Site): Promise<void> {
    const settings = ["ENV PATH=/usr/local/bin:/bin", ...RECIPES.db.settings];
    const flags = settings.map((setting) => `--change ${shellWord(setting)}`).join(" ");
    await site.importImage(IMAGE, readFileSync(join(await provideArchives(), "db.tar")), flags);
  }

  constructor(name: string, hosts: DebianHosts, site: Site) {
    this.#name = name;
    this.#hosts = hosts;
    this.#site = site;
  }

  /** Resolves once the client has the row. */
  async deploy(): Promise<void> {
    const file = `${this.#name}.yaml`;
    writeFileSync(join(this.#hosts.ssh.laptop.share, file), composeFile(this.#name, this.#row));
    await this.#site.skep("deploy", "--resolve-image", "never", "--compose-file", `/mnt/${file}`);
    await this.#untilRowsExceed(0);
  }

  /** Captures the switch between the hosts while the row crosses it. */
  async isRowCaptured(): Promise<boolean> {
    const wire: Wire = {
      inside: (command) => [...this.#hosts.ssh.laptop.inNetwork, ...command],
      device: "br0",
      neighbour: addressOf("host1"),
    };
    // The next row in the log may have crossed before the capture began.
    const packets = await capturePackets(wire, async () => {
      await this.#untilRowsExceed((await this.#countRows()) + 1);
    });
    return packets.includes(this.#row);
  }

  /** The ids of all tasks that the stack has had. */
  async tasks(): Promise<string[]> {
    return (await this.#site.skep("stack", "ps", "--quiet", this.#name)).split("\n").sort();
  }

  async #untilRowsExceed(count: number): Promise<void> {
    const check = async (): Promise<true | undefined> =>
      (await this.#countRows()) > count || undefined;
    await eventually(`the client of ${this.#name} gets the row`, check, HOST_LIMIT_MS);
  }

  async #countRows(): Promise<number> {
    const log = await this.#site.skep("service", "logs", "--raw", `${this.#name}_client`);
    return log.split("\n").filter((line) => line.trim() === this.#row).length;
  }
}
