/**
 * The DNS server's sockets in the network namespaces of tasks. Until they are open, a task's queries
 * go to the gateway address, where the host's firewall may drop them.
 */
import { backOffMs } from "../../../shared/core/back-off.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { ClientProcess, DnsClient } from "./core/dns-state.js";
import type { DnsServer } from "./dns-server.js";
import type { openSockets, TaskSocket } from "./namespace-sockets.js";

/** Delay before a failed namespace is tried again, doubled each time. */
const RETRY = { firstMs: 500, limitMs: 60_000 };
/**
 * Limits the sockets that failed attempts leave open. Each opens up to four, and all attempts fail
 * where the kernel refuses the rules.
 */
const SOCKETS_MAX = 16;

export interface TaskSocketsOptions {
  readonly server: DnsServer;
  readonly open: typeof openSockets;
  readonly report: (problem: string) => void;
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

export class TaskSockets {
  readonly #options: TaskSocketsOptions;
  /** The listeners, by the task's process. */
  readonly #listeners = new Map<number, TaskListener>();

  constructor(options: TaskSocketsOptions) {
    this.#options = options;
  }

  /** Opens and closes sockets in the background. */
  update(clients: readonly DnsClient[]): void {
    const running = new Map(
      clients.filter(isRunning).map((client) => [client.process.pid, client]),
    );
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
    for (const listener of this.#listeners.values())
      if (listener.state === "waiting") void this.#open(listener);
  }

  async #open(listener: TaskListener): Promise<void> {
    const { client } = listener;
    const opened: TaskSocket[] = [];
    listener.state = "opening";
    try {
      await this.#options.open({ ...client.process, addresses: client.addresses }, (socket) => {
        opened.push(socket);
        this.#serve(listener, socket);
      });
      this.#replaceSockets(listener, client, opened);
      this.#openWaiting();
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      if (code !== "ENOENT") this.#options.report(message); // else the task has ended
      this.#retryLater(listener, opened);
    }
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

/** Whether the same sockets serve both clients. */
function isSame(first: RunningClient, other: RunningClient): boolean {
  return JSON.stringify(first.process) === JSON.stringify(other.process);
}

function closeAll(sockets: readonly TaskSocket[]): void {
  for (const socket of sockets) socket.close();
}
