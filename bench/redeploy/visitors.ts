/** One visitor at each router, who notes when the answer of a route changes. */
import { type ChildProcess, spawn } from "node:child_process";
import { createInterface } from "node:readline";

import { commandInNetworkOf } from "../../deploy/lab/host-command.js";
import type { Laboratory } from "../../deploy/lab/laboratory.js";
import { assert } from "../../shared/errors/assert.js";

/** The visitors share the cores with the deployment, so they ask only as often as the figure needs. */
const RATE = "20/s";
const REQUESTS_MAX = 6_000;

export class Visitors implements Disposable {
  /** From this time on the wall clock, every visitor has always got the same answer. */
  lastChangeAtMs = 0;
  readonly #children: ChildProcess[] = [];

  /** @param from the only host that has no router */
  constructor(lab: Laboratory, from: string, site: string) {
    const pid = lab.daemonsOf(from).pidOf("dockerd");
    assert(pid !== undefined, `the engine of ${from} runs`);
    for (const { address } of lab.hosts.filter(({ name }) => name !== from)) {
      const [program, ...args] = commandInNetworkOf(pid, [
        "curl",
        "--silent",
        "--insecure",
        "--no-buffer",
        "--noproxy",
        site,
        "--rate",
        RATE,
        "--resolve",
        `${site}:443:${address}`,
        `https://${site}/?[1-${REQUESTS_MAX}]`,
      ]);
      const child = spawn(program, args, { stdio: ["ignore", "pipe", "inherit"] });
      let former: string | undefined;
      createInterface(child.stdout).on("line", (answer) => {
        if (former !== undefined && answer !== former) this.lastChangeAtMs = Date.now();
        former = answer;
      });
      this.#children.push(child);
    }
  }

  [Symbol.dispose](): void {
    for (const child of this.#children) child.kill();
  }
}
