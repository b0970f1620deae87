/**
 * Records which addresses names resolve to on a laboratory's hosts, and when that changes. Names
 * are resolved every few milliseconds in a task's namespace on each host.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { ANSWER_LIMIT_MS, RESOLVER_CODE } from "../../network/resolver-code.js";
import { patienceMs } from "../../setup/patience.js";
import { byTier } from "../../setup/tier.js";
import { eventually } from "../eventually.js";
import type { Container, TestCluster } from "./test-cluster.js";

/** Addresses of a name from some time on. */
interface Answer {
  /** When it was first returned, Unix time; the hosts share one clock. */
  readonly atMs: number;
  /** Ascending; empty if the name does not exist or there was no answer. */
  readonly addresses: readonly string[];
}

const ASK = `${RESOLVER_CODE}
const { existsSync, renameSync, writeFileSync } = require("fs");
const [server, file, until, ...names] = process.argv.slice(1);
const resolve = resolverOf(server, ${byTier({ gate: patienceMs(5_000), release: ANSWER_LIMIT_MS })});
const answers = Object.fromEntries(names.map((name) => [name, []]));
const look = async (name) => {
  const atMs = Date.now();
  const addresses = await resolve(name).catch(() => []);
  const last = answers[name].at(-1);
  if (last && String(last.addresses) === String(addresses)) return;
  answers[name].push({ atMs, addresses });
  writeFileSync(file + ".new", JSON.stringify(answers));
  renameSync(file + ".new", file);
};
(async () => {
  while (!existsSync(until)) {
    for (const name of names) await look(name);
    await new Promise((wake) => setTimeout(wake, 25));
  }
})();
`;

export class NameWatch implements AsyncDisposable {
  readonly #files: readonly string[];
  readonly #until: string;
  readonly #ended: Promise<unknown>;

  /**
   * @param clients one container on each host
   * @param folder must be empty
   */
  constructor(
    on: TestCluster,
    clients: readonly Container[],
    { names, folder }: { readonly names: readonly string[]; readonly folder: string },
  ) {
    this.#until = join(folder, "until");
    this.#files = clients.map(({ host }) => join(folder, host));
    const asked = clients.map(async (client) => {
      const { host, id } = client;
      const pid = await on.run(host, ["docker", "inspect", "--format", "{{.State.Pid}}", id]);
      const server = await on.within(client, "sed -n 's/^nameserver //p' /etc/resolv.conf");
      const command = [process.execPath, "-e", ASK, server, join(folder, host), this.#until];
      await on.run(host, ["nsenter", "--target", pid, "--net", "--", ...command, ...names]);
    });
    this.#ended = Promise.all(asked);
  }

  /**
   * @returns Unix time by which every host had such an answer, considering answers that were valid
   * at `sinceMs` or came later
   */
  resolvedByAllMs(
    name: string,
    sinceMs: number,
    isSo: (addresses: readonly string[]) => boolean,
  ): Promise<number> {
    return eventually(`${name} stands for what it should on each host`, async () => {
      const changes = this.#files.map((file) => {
        const all = JSON.parse(readFileSync(file, "utf8")) as Record<string, readonly Answer[]>;
        const answers = all[name] ?? [];
        const held = answers.findLastIndex(({ atMs }) => atMs <= sinceMs);
        return answers.slice(Math.max(held, 0)).find(({ addresses }) => isSo(addresses))?.atMs;
      });
      const times = changes.filter((atMs) => atMs !== undefined);
      return times.length === changes.length ? Math.max(...times) : undefined;
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    writeFileSync(this.#until, "");
    await this.#ended;
  }
}
