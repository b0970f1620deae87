/**
 * The daemons of a benchmark and their tasks, removed at its end. When the benchmark is killed,
 * `clean-up.ts` does it, with the record that the demo uses for the same purpose.
 */
import { mkdtempSync, realpathSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { Daemon, type DaemonEngine } from "../deploy/demo/daemon.js";
import { cleanUp, type DemoRecord, FOLDER_PREFIX, writeRecord } from "../deploy/demo/record.js";
import { type AfterExit, runAfterExit } from "../deploy/provision/after-exit.mjs";
import type { SwarmInitRequest } from "../shared/docker-api/swarm-spec.js";
import { assert } from "../shared/errors/assert.js";
import { waitUntil } from "./wait-until.js";

const CLEAN_UP = fileURLToPath(new URL("./clean-up.js", import.meta.url));
/** A daemon starts within two seconds; slower steps fail the benchmark. */
export const START_LIMIT_MS = 30_000;

export class BenchCluster {
  readonly daemons: readonly Daemon[];
  readonly #afterExit: AfterExit = runAfterExit([process.execPath, CLEAN_UP]);
  #record: DemoRecord;

  /** Starts one daemon for each name. */
  constructor(names: readonly string[], engine: DaemonEngine) {
    const folder = realpathSync(mkdtempSync(join(tmpdir(), `${FOLDER_PREFIX}bench-`)));
    const { signal } = new AbortController();
    this.daemons = names.map((name) => new Daemon({ name, folder, engine, signal }));
    this.#record = {
      folder,
      ownerPid: process.pid,
      daemonPids: this.daemons.map(({ pid }) => pid),
      ...(engine.kind === "docker" && {
        docker: { socket: engine.socket, image: { name: "", origin: "present" } },
      }),
    };
    writeRecord(this.#record);
  }

  get first(): Daemon {
    const [first] = this.daemons;
    assert(first !== undefined, "there is a first daemon");
    return first;
  }

  /** Resolves once all daemons respond and the first one has created a cluster. */
  async create(init: SwarmInitRequest): Promise<void> {
    for (const daemon of this.daemons) {
      await waitUntil(() => daemon.responds(), START_LIMIT_MS);
    }
    await this.first.request("POST /swarm/init", { body: init });
    const { ID } = await this.first.request("GET /swarm");
    this.#record = { ...this.#record, clusterId: ID };
    writeRecord(this.#record);
  }

  async end(): Promise<void> {
    await cleanUp(this.#record);
    await this.#afterExit.dismiss();
  }
}
