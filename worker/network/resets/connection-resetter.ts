/**
 * Ends the TCP connections to tasks that have ended or whose node is down. Otherwise a client waits
 * for a quarter of an hour if it sends, and for ever if it only listens. A former primary loses
 * only the connections that were meant for the primary.
 *
 * - A client on this host has its socket destroyed (`ss --kill`).
 * - A client of a published port gets a reset, with a sequence number that only it knows. So this
 *   host opens a connection with the same addresses and ports. The client answers with the number
 *   that it expects, and our kernel resets that (RFC 9293, 3.5.1).
 */
import { connect } from "node:net";

import { Limiter } from "../../../shared/async/limiter.js";
import type { TaskId } from "../../../shared/model/ids.js";
import { isIpv6, type NodeNetworks } from "../../../shared/model/node-networks.js";
import type { Clock, Timer } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import { type Kernel, namespaceOf } from "../kernel/kernel.js";
import { readNetworkTable } from "../kernel/network-tables.js";
import {
  type Flow,
  type GoneAddress,
  goneAddresses,
  hasConnections,
  OPEN_STATES,
  parseFlows,
  possibleClients,
  socketFilter,
  statesToDelete,
} from "./core/dead-connections.js";
import {
  type AliasedConnections,
  type FormerPrimaries,
  formerPrimaries,
} from "./core/former-primaries.js";

/** Tasks that end within this time are handled together, after their own last packets. */
const ENDED_DELAY_MS = 1_000;
/**
 * The tasks of a host that shuts down keep the connections to their own addresses for so long. A primary that loses
 * its standbys just before it stops may record that none of them has its data, and then none takes over.
 */
const SHUTDOWN_MS = 15_000;
/** This is longer than a round trip and one retransmission. */
const ANSWER_LIMIT_MS = 3_000;
/** Sockets to clients that are open at once. */
const SOCKETS_MAX = 1_000;
/** The kernel limits the size of a filter. */
const CONDITIONS_PER_FILTER = 100;

const NEVER = new AbortController().signal;

export interface ResetterOptions {
  readonly kernel: Kernel;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The ids of the processes whose network namespaces have clients. */
  readonly pids: () => ReadonlyMap<TaskId, number>;
}

export class ConnectionResetter {
  readonly #options: ResetterOptions;
  readonly #sockets = new Limiter(SOCKETS_MAX);
  #state: NodeNetworks | undefined;
  #gone: GoneAddress[] = [];
  #timer: Timer | undefined;
  readonly #shutdownTimers = new Set<Timer>();

  constructor(options: ResetterOptions) {
    this.#options = options;
  }

  /** Works in the background. @param state is in the kernel, so new connections avoid what is gone */
  observe(state: NodeNetworks): void {
    if (state === this.#state) return;
    const gone = goneAddresses(this.#state, state);
    this.#resetDemoted(formerPrimaries(this.#state, state));
    this.#state = state;
    this.#gone = [...this.#gone, ...gone];
    this.#resetAfterShutdown(gone.filter(({ how }) => how === "stopping"));
    if (gone.some(({ how }) => how !== "ended")) this.#resetGone();
    else if (gone.length > 0)
      this.#timer ??= this.#options.clock.after(ENDED_DELAY_MS, () => this.#resetGone());
  }

  stop(): void {
    for (const timer of [this.#timer, ...this.#shutdownTimers]) timer?.cancel();
    this.#timer = undefined;
    this.#shutdownTimers.clear();
  }

  #resetAfterShutdown(stopping: readonly GoneAddress[]): void {
    if (stopping.length === 0) return;
    const timer = this.#options.clock.after(SHUTDOWN_MS, () => {
      this.#shutdownTimers.delete(timer);
      const ended = stopping.map((each): GoneAddress => ({ ...each, how: "ended" }));
      this.#gone = [...this.#gone, ...ended];
      this.#resetGone();
    });
    this.#shutdownTimers.add(timer);
  }

  #resetGone(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    if (this.#state === undefined) return;
    const { networks, ports } = this.#state;
    const endpoints = networks
      .flatMap((network) => network.endpoints)
      .filter(({ node }) => node !== "down");
    // The address of a task that has ended may have a new owner.
    const alive = new Set(endpoints.flatMap(({ addresses }) => addresses));
    const gone = this.#gone.splice(0).filter(({ address }) => !alive.has(address));
    const ofClients = gone.filter(({ isIngress }) => !isIngress);
    const isPublished = ports.some(({ protocol }) => protocol === "tcp");
    const ofPorts = gone.filter(({ isIngress }) => isIngress).map(({ address }) => address);
    const ofRouter = gone.filter(({ isRouted }) => isRouted).map(({ address }) => address);
    const clientPids = this.#pidsOf(possibleClients(this.#state, ofClients));
    this.#inBackground([
      this.#destroySockets([], ofRouter),
      this.#resetPublished(isPublished ? ofPorts : []),
      ...clientPids.map((pid) => this.#resetInside(pid, ofClients)),
    ]);
  }

  #resetDemoted({ aliased, published, routed }: FormerPrimaries): void {
    this.#inBackground([
      ...aliased.flatMap((connections) =>
        this.#pidsOf(connections.clients).map((pid) =>
          this.#resetAliased(namespaceOf(pid), connections),
        ),
      ),
      this.#resetPublished(published),
      this.#destroySockets([], routed),
    ]);
  }

  /** Leaves out the tasks that do not run on this host. */
  #pidsOf(taskIds: Iterable<TaskId>): number[] {
    const pids = this.#options.pids();
    return [...taskIds].map((taskId) => pids.get(taskId)).filter((pid) => pid !== undefined);
  }

  #inBackground(resets: readonly Promise<void>[]): void {
    for (const reset of resets)
      reset.catch((error: unknown) => {
        this.#options.logger.warn({ error }, "cannot reset the connections to a task");
      });
  }

  async #resetInside(pid: number, gone: readonly GoneAddress[]): Promise<void> {
    const snmp = readNetworkTable(pid, "snmp");
    if (snmp === undefined || !hasConnections(snmp)) return;
    const namespace = namespaceOf(pid);
    const backends = gone.map(({ address }) => address);
    const direct = gone.filter(({ how }) => how !== "stopping").map(({ address }) => address);
    const flows = await this.#flowsTo(backends, namespace);
    await this.#destroySockets(flows, direct, namespace);
    // Where the kernel cannot destroy sockets, the next packet reaches another task, which resets.
    for (const backend of new Set(flows.map((flow) => flow.backend)))
      await this.#deleteEntries(OPEN_STATES, ["--reply-src", backend], namespace);
  }

  async #resetAliased(namespace: string, { backends, vips }: AliasedConnections): Promise<void> {
    const all = await this.#flowsTo(backends, namespace);
    const flows = all.filter(({ address }) => vips.includes(address));
    await this.#destroySockets(flows, [], namespace);
    const pairs = new Map(flows.map((flow) => [`${flow.address} ${flow.backend}`, flow]));
    for (const { address, backend } of pairs.values()) {
      const match = ["--orig-dst", address, "--reply-src", backend];
      await this.#deleteEntries(OPEN_STATES, match, namespace);
    }
  }

  async #flowsTo(backends: readonly string[], namespace: string): Promise<Flow[]> {
    const { kernel } = this.#options;
    const families = new Set(backends.map((address) => (isIpv6(address) ? "ipv6" : "ipv4")));
    const lists = [...families].map(async (family) => {
      const list = ["conntrack", "-L", "-f", family, "-p", "tcp"] as const;
      return parseFlows((await kernel.run(list, { namespace })).stdout);
    });
    const wanted = new Set(backends);
    return (await Promise.all(lists)).flat().filter(({ backend }) => wanted.has(backend));
  }

  /** @param namespace default: the host's */
  async #destroySockets(
    flows: readonly Flow[],
    gone: readonly string[],
    namespace?: string,
  ): Promise<void> {
    const { kernel } = this.#options;
    for (let at = 0; at < Math.max(flows.length, gone.length); at += CONDITIONS_PER_FILTER) {
      const end = at + CONDITIONS_PER_FILTER;
      const filter = socketFilter(flows.slice(at, end), gone.slice(at, end));
      const states = ["state", "established", "state", "syn-sent"];
      await kernel.run(["ss", "--kill", "--tcp", "--numeric", ...states, filter], { namespace });
    }
  }

  async #resetPublished(backends: readonly string[]): Promise<void> {
    if (backends.length === 0) return;
    const listing = await this.#options.kernel.listTcpBackendStates();
    const resets = backends.map(async (backend) => {
      const states = statesToDelete(listing, backend);
      const flows = await this.#deleteEntries(states, ["--reply-src", backend]);
      await Promise.all(
        flows.map((flow) => this.#sockets.run(() => this.#provokeReset(flow), NEVER)),
      );
    });
    await Promise.all(resets);
  }

  /**
   * @param namespace default: the host's
   * @returns the open connections among the deleted entries
   */
  async #deleteEntries(
    states: readonly string[],
    match: readonly string[],
    namespace?: string,
  ): Promise<Flow[]> {
    let deleted = "";
    for (const state of states) {
      const criteria = ["-p", "tcp", "--state", state, ...match];
      deleted += await this.#options.kernel.deleteConntrackEntries(criteria, namespace);
    }
    return parseFlows(deleted);
  }

  /** The attempt itself always fails: the client has no server on that port. */
  #provokeReset({ address, client, clientPort, port }: Flow): Promise<void> {
    return new Promise((resolve) => {
      const socket = connect({
        host: client,
        port: clientPort,
        localAddress: address,
        localPort: port,
      });
      const end = (): void => {
        timer.cancel();
        socket.destroy();
        resolve();
      };
      const timer = this.#options.clock.after(ANSWER_LIMIT_MS, end);
      socket.on("connect", end).on("error", end);
    });
  }
}
