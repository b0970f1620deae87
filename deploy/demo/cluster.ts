/**
 * The demo's cluster: one manager and three workers, each a `skepd` process, in a temporary folder.
 */
import { mkdtempSync, realpathSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import type { SwarmInitRequest, SwarmJoinRequest } from "../../shared/docker-api/swarm-spec.js";
import type { Clock } from "../../shared/ports/clock.js";
import { Daemon } from "./daemon.js";
import { DemoFailure } from "./demo-failure.js";
import type { DemoEngine } from "./find-engine.js";
import { cleanUp, type DemoRecord, FOLDER_PREFIX, taskViewOf, writeRecord } from "./record.js";
import type { TaskView } from "./task-view.js";

const WORKERS = ["worker-1", "worker-2", "worker-3"];

/** The timeout is generous, because the machine may be busy. */
const TIMEOUT_MS = 30_000;
const POLL_MS = 50;

/** With port 0, the system chooses a free port. */
const LISTEN: SwarmInitRequest = { ListenAddr: "127.0.0.1:0", AdvertiseAddr: "127.0.0.1" };

export class DemoCluster {
  readonly #clock: Clock;
  readonly #signal: AbortSignal;
  readonly #daemons: Daemon[] = [];
  readonly #nodeIds = new Map<Daemon, string>();
  #record: DemoRecord;

  constructor(engine: DemoEngine, clock: Clock, signal: AbortSignal) {
    this.#clock = clock;
    this.#signal = signal;
    // The real path is needed, because /proc shows only real paths.
    const folder = realpathSync(mkdtempSync(join(tmpdir(), FOLDER_PREFIX)));
    const { socket, image } = engine.kind === "docker" ? engine : {};
    this.#record = {
      folder,
      ownerPid: process.pid,
      daemonPids: [],
      ...(socket !== undefined && image !== undefined && { docker: { socket, image } }),
    };
    writeRecord(this.#record);
  }

  /** The cluster's temporary folder, which is removed with the cluster. */
  get folder(): string {
    return this.#record.folder;
  }

  get manager(): Daemon {
    return this.#daemon("manager");
  }

  get workers(): readonly Daemon[] {
    return WORKERS.map((name) => this.#daemon(name));
  }

  get tasks(): TaskView {
    return taskViewOf(this.#record);
  }

  nodeIdOf(daemon: Daemon): string {
    return this.#nodeIds.get(daemon) ?? "";
  }

  /** Resolves once the cluster has four ready nodes. */
  async start(engine: DemoEngine): Promise<void> {
    for (const name of ["manager", ...WORKERS]) this.#spawn(name, engine);
    await this.waitUntil("all daemons to respond", async () => {
      const answers = await Promise.all(this.#daemons.map((daemon) => daemon.responds()));
      return { holds: !answers.includes(false), seen: answers };
    });
    await this.manager.request("POST /swarm/init", { body: LISTEN });
    const { Swarm } = await this.manager.request("GET /info");
    const { ID, JoinTokens } = await this.manager.request("GET /swarm");
    this.#updateRecord({ clusterId: ID });
    const body: SwarmJoinRequest = {
      ...LISTEN,
      RemoteAddrs: (Swarm?.RemoteManagers ?? [])
        .map(({ Addr }) => Addr)
        .filter((addr) => addr !== undefined),
      JoinToken: JoinTokens.Worker,
    };
    await Promise.all(this.workers.map((worker) => worker.request("POST /swarm/join", { body })));
    await Promise.all(this.workers.map((worker) => this.#fetchNodeId(worker)));
    await this.waitUntil("four ready nodes", async () => {
      const nodes = await this.manager.request("GET /nodes");
      const states = nodes.map(({ Status }) => Status.State);
      return { holds: states.filter((state) => state === "ready").length === 4, seen: states };
    });
  }

  /**
   * Polls until the condition holds.
   * @throws DemoFailure on timeout, with the last observation, or when a daemon exits.
   */
  async waitUntil(
    awaited: string,
    check: () => Promise<{ readonly holds: boolean; readonly seen: unknown }>,
  ): Promise<void> {
    const deadlineMs = this.#clock.nowMs() + TIMEOUT_MS;
    let seen: unknown;
    const watch = async (): Promise<boolean> => {
      while (this.#clock.nowMs() < deadlineMs) {
        const now = await check();
        if (now.holds) return true;
        seen = now.seen;
        await this.#clock.sleep(POLL_MS, this.#signal);
      }
      return false;
    };
    const ended = this.#daemons.map(({ ended }) => ended);
    if (await Promise.race([watch(), ...ended])) return;
    throw new DemoFailure(
      `timed out after ${TIMEOUT_MS / 1000} s waiting for ${awaited}; last seen: ${JSON.stringify(seen)}`,
    );
  }

  /** The last log lines of each daemon. */
  logTails(): string {
    return this.#daemons.map((daemon) => `${daemon.name}:\n${daemon.logTail()}`).join("\n\n");
  }

  /** Leaves the cluster running for `--keep`; `--stop` finds it by its record. */
  keepRunning(): void {
    const { ownerPid: _ended, ...kept } = this.#record;
    this.#record = kept;
    writeRecord(kept);
  }

  /** Removes daemons, tasks and files. */
  async cleanUp(): Promise<void> {
    await cleanUp(this.#record);
  }

  #daemon(name: string): Daemon {
    const daemon = this.#daemons.find((candidate) => candidate.name === name);
    if (daemon === undefined) throw new DemoFailure(`${name} was not started`);
    return daemon;
  }

  #spawn(name: string, engine: DemoEngine): void {
    const { folder } = this.#record;
    const daemon = new Daemon({ name, folder, engine, signal: this.#signal });
    this.#daemons.push(daemon);
    this.#updateRecord({ daemonPids: this.#daemons.map(({ pid }) => pid) });
  }

  async #fetchNodeId(daemon: Daemon): Promise<void> {
    const { Swarm } = await daemon.request("GET /info");
    this.#nodeIds.set(daemon, Swarm?.NodeID ?? "");
  }

  #updateRecord(change: Partial<DemoRecord>): void {
    this.#record = { ...this.#record, ...change };
    writeRecord(this.#record);
  }
}
