/**
 * Three daemons on loopback, with processes as tasks. They have no cables: a host that is cut off is
 * one whose processes are suspended, and in a partition only its daemon is.
 */
import { existsSync, mkdtempSync, readFileSync, realpathSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import type { Fault } from "../../../cli/report/core/recording.js";
import type { Task } from "../../../shared/docker-api/task.js";
import { assert } from "../../../shared/errors/assert.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import type { Argv } from "../../lab/host-command.js";
import { pollUntil } from "../../lab/poll-until.js";
import { sendSignal } from "../../provision/processes.mjs";
import { Daemon } from "../daemon.js";
import { ProcessView } from "../process-view.js";
import { cleanUp, type DemoRecord, FOLDER_PREFIX, writeRecord } from "../record.js";
import type { ObservedTask } from "../task-view.js";
import { HOSTS, type Testbed } from "./testbed.js";

const LISTEN = { ListenAddr: "127.0.0.1:0", AdvertiseAddr: "127.0.0.1" };
const START_LIMIT_MS = 30_000;
const SERVE = `const { PORT_FILE, VERSION } = process.env;
const server = require("http").createServer((_, response) => response.end(VERSION));
server.listen(0, "127.0.0.1", () => require("fs").writeFileSync(PORT_FILE, String(server.address().port)));
process.on("SIGTERM", () => setTimeout(process.exit, 1000));
console.log("version", VERSION, "is listening");`;

export class ProcessTestbed implements Testbed {
  readonly system = "Skep";
  readonly #folder = realpathSync(mkdtempSync(join(tmpdir(), FOLDER_PREFIX)));
  readonly #daemons = new Map<string, Daemon>();
  readonly #nodeIds = new Map<string, string>();
  readonly #signal: AbortSignal;

  static async start(signal: AbortSignal): Promise<ProcessTestbed> {
    const testbed = new ProcessTestbed(signal);
    try {
      await testbed.#formCluster();
      return testbed;
    } catch (error) {
      await testbed.remove();
      throw error;
    }
  }

  private constructor(signal: AbortSignal) {
    this.#signal = signal;
  }

  get server(): Testbed["server"] {
    const env = [`PORT_FILE=${join(this.#folder, "{{.Task.ID}}.port")}`];
    return {
      TaskTemplate: {
        ContainerSpec: { Image: "none", Command: [process.execPath, "-e", SERVE], Env: env },
      },
    };
  }

  socketOf(host: string): string {
    return this.#daemon(host).socket;
  }

  addressOf({ ID }: Task): string | undefined {
    const file = join(this.#folder, `${ID}.port`);
    const port = existsSync(file) ? readFileSync(file, "utf8") : "";
    return port === "" ? undefined : `127.0.0.1:${port}`;
  }

  outside(command: Argv): Argv {
    return command;
  }

  async runningOn(host: string): Promise<readonly string[]> {
    return (await this.#tasksOn(host)).map(({ taskId }) => taskId);
  }

  async inject(fault: Fault, host: string): Promise<() => Promise<void>> {
    const { ended, pid } = this.#daemon(host);
    if (fault === "kill") {
      sendSignal(pid, "SIGKILL");
      await ended.catch(() => undefined);
      return () => this.#startDaemon(host);
    }
    const tasks = fault === "partition" ? [] : await this.#tasksOn(host);
    const suspended = [pid, ...tasks.map(({ handle }) => -Number(handle))];
    for (const target of suspended) sendSignal(target, "SIGSTOP");
    return () => {
      for (const target of suspended) sendSignal(target, "SIGCONT");
      return Promise.resolve();
    };
  }

  remove(): Promise<void> {
    return cleanUp(this.#record);
  }

  get #record(): DemoRecord {
    const daemonPids = [...this.#daemons.values()].map(({ pid }) => pid);
    return { folder: this.#folder, ownerPid: process.pid, daemonPids };
  }

  async #formCluster(): Promise<void> {
    await Promise.all(HOSTS.map((host) => this.#startDaemon(host)));
    const first = this.#daemon(HOSTS[0]);
    await first.request("POST /swarm/init", { body: LISTEN });
    const { JoinTokens } = await first.request("GET /swarm");
    const { members } = await first.request("GET /skep/v1/swarm/raft");
    const addresses = members.map(({ address }) => address);
    const body = { ...LISTEN, JoinToken: JoinTokens.Manager, RemoteAddrs: addresses };
    for (const daemon of this.#daemons.values()) {
      if (daemon !== first) await daemon.request("POST /swarm/join", { body });
      const info = await daemon.request("GET /info");
      this.#nodeIds.set(daemon.name, info.Swarm?.NodeID ?? "");
    }
  }

  async #startDaemon(name: string): Promise<void> {
    const signal = this.#signal;
    const daemon = new Daemon({ name, folder: this.#folder, engine: { kind: "process" }, signal });
    this.#daemons.set(name, daemon);
    writeRecord(this.#record);
    const wait = { clock: systemClock, signal, timeoutMs: START_LIMIT_MS };
    await pollUntil(`${name} to respond`, wait, async () => (await daemon.responds()) || undefined);
  }

  #daemon(host: string): Daemon {
    const daemon = this.#daemons.get(host);
    assert(daemon !== undefined, "all daemons were started");
    return daemon;
  }

  async #tasksOn(host: string): Promise<readonly ObservedTask[]> {
    const tasks = await new ProcessView(this.#folder).running();
    return tasks.filter(({ nodeId }) => nodeId === this.#nodeIds.get(host));
  }
}
