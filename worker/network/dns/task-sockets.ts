/**
 * The DNS server's sockets in the network namespaces of tasks. Until they are open, a task's queries
 * go to the gateway address, where the host's firewall may drop them.
 */
import { type ChildProcess, spawn } from "node:child_process";
import type { Socket as UdpSocket } from "node:dgram";
import { writeFileSync } from "node:fs";
import type { Server } from "node:net";
import { constants, setPriority } from "node:os";

import { backOffMs } from "../../../shared/core/back-off.js";
import type { Clock } from "../../../shared/ports/clock.js";
import { namespaceOf } from "../kernel/kernel.js";
import type { ClientProcess, DnsClient } from "./core/dns-state.js";
import type { DnsServer } from "./dns-server.js";
import type { SocketRequest } from "./namespace-sockets.js";

/** Processes that open sockets at the same time. */
const CONCURRENCY = 2;
/** Opening takes some tenths of a second; a process that hangs would keep others from starting. */
const OPEN_LIMIT_MS = 60_000;
/** Delay before a failed namespace is tried again, doubled each time. */
const RETRY = { firstMs: 500, limitMs: 60_000 };
/** An attempt opens up to four, and all attempts fail where the kernel refuses the rules. */
const SOCKETS_MAX = 16;

export interface TaskSocketsOptions {
  readonly server: DnsServer;
  /** Runs `openSockets`; its argument is appended. */
  readonly command: readonly [string, ...string[]];
  readonly clock: Clock;
}

/** A client that runs. */
type RunningClient = DnsClient & { readonly process: ClientProcess };

interface TaskListener {
  client: RunningClient;
  /** Replaced by others when the namespace has lost its rules. */
  sockets: readonly TaskSocket[];
  state: "waiting" | "opening" | "open" | "failed";
  failures: number;
}

type TaskSocket = UdpSocket | Server;

export class TaskSockets {
  readonly #options: TaskSocketsOptions;
  /** The listeners, by the task's process. */
  readonly #listeners = new Map<number, TaskListener>();
  #opening = 0;

  constructor(options: TaskSocketsOptions) {
    this.#options = options;
  }

  /** Opens and closes sockets in the background. */
  update(clients: readonly DnsClient[]): void {
    const running = new Map(clients.filter(isRunning).map((one) => [one.process.pid, one]));
    for (const [pid, listener] of this.#listeners) {
      if (running.has(pid)) continue;
      this.#listeners.delete(pid);
      closeAll(listener.sockets);
      listener.sockets = []; // its successors may still be opening
    }
    for (const [pid, client] of running) {
      const known = this.#listeners.get(pid);
      if (known === undefined) {
        this.#listeners.set(pid, { client, sockets: [], state: "waiting", failures: 0 });
        continue;
      }
      if (known.state === "open" && !isSame(known.client, client)) known.state = "waiting";
      known.client = client;
    }
    this.#openWaiting();
  }

  /** Whether every namespace was tried. */
  get isSettled(): boolean {
    return [...this.#listeners.values()].every(({ failures, state }) => {
      return state === "open" || failures > 0;
    });
  }

  #openWaiting(): void {
    for (const listener of this.#listeners.values()) {
      if (this.#opening >= CONCURRENCY) return;
      if (listener.state === "waiting") this.#open(listener);
    }
  }

  #open(listener: TaskListener): void {
    const { client } = listener;
    const { addresses, process } = client;
    const request: SocketRequest = { addresses, gateways: process.gateways };
    const command = [...this.#options.command, JSON.stringify(request)];
    const namespace = `--net=${namespaceOf(process.pid)}`;
    const child = spawn("nsenter", [namespace, "--", ...command], {
      detached: true, // with a priority of its own, see `yieldProcessor`
      stdio: ["ignore", "ignore", "inherit", "ipc"],
      timeout: OPEN_LIMIT_MS,
      killSignal: "SIGKILL",
    });
    const opened: TaskSocket[] = [];
    listener.state = "opening";
    this.#opening++;
    // On a busy host, a process with a low priority may never finish in time.
    if (listener.failures === 0) yieldProcessor(child);
    child.on("message", (_protocol, handle) => {
      if (handle === undefined) return;
      opened.push(handle as TaskSocket);
      this.#serve(listener, handle as TaskSocket);
    });
    const onEnd = (code: number | null): void => {
      if (listener.state !== "opening") return;
      this.#opening--;
      if (code === 0) this.#replaceSockets(listener, client, opened);
      else this.#retryLater(listener, opened);
      this.#openWaiting();
    };
    child.on("error", () => onEnd(null));
    child.on("close", onEnd);
  }

  #serve({ client }: TaskListener, socket: TaskSocket): void {
    const { server } = this.#options;
    // The namespace identifies the client, whatever source address it uses.
    const clientOf = (): string => {
      const current = this.#listeners.get(client.process.pid)?.client ?? client;
      return current.addresses[0] ?? "";
    };
    socket.on("error", () => undefined);
    if ("listening" in socket) {
      socket.on("connection", (connection) => server.serveTcp(connection, clientOf()));
    } else {
      server.serveUdp(socket, clientOf);
    }
  }

  /** The task's queries reach the new sockets by now. @param client for which they were opened */
  #replaceSockets(
    listener: TaskListener,
    client: RunningClient,
    opened: readonly TaskSocket[],
  ): void {
    closeAll(listener.sockets);
    listener.sockets = opened;
    listener.state = isSame(listener.client, client) ? "open" : "waiting";
    // The task may have ended meanwhile.
    if (this.#listeners.get(client.process.pid) !== listener) closeAll(opened);
  }

  /** The attempt may have redirected the task's queries before it failed, so its sockets stay. */
  #retryLater(listener: TaskListener, opened: readonly TaskSocket[]): void {
    const hasEnded = this.#listeners.get(listener.client.process.pid) !== listener;
    if (hasEnded || listener.sockets.length >= SOCKETS_MAX) closeAll(opened);
    else listener.sockets = [...listener.sockets, ...opened];
    listener.state = "failed";
    const delayMs = backOffMs(RETRY, ++listener.failures);
    this.#options.clock.after(delayMs, () => {
      listener.state = "waiting";
      this.#openWaiting();
    });
  }
}

function isRunning(client: DnsClient): client is RunningClient {
  return client.process !== undefined;
}

/** Whether the same sockets serve both. */
function isSame(one: RunningClient, other: RunningClient): boolean {
  return JSON.stringify(one.process) === JSON.stringify(other.process);
}

function closeAll(sockets: readonly TaskSocket[]): void {
  for (const socket of sockets) socket.close();
}

/**
 * Starting tasks matter more: their queries are answered on the gateway address meanwhile. Between
 * sessions Linux compares the priorities of these only, see sched(7).
 */
function yieldProcessor({ pid }: ChildProcess): void {
  if (pid === undefined) return;
  const { PRIORITY_LOW: priority } = constants.priority;
  try {
    setPriority(pid, priority);
    writeFileSync(`/proc/${pid}/autogroup`, String(priority));
  } catch {
    // it has ended already, or the kernel has no such groups
  }
}
