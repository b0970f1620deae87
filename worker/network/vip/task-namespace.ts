/** The network namespace of one task: its tables of virtual addresses, its routes and its MAC addresses. */
import type { Family } from "../kernel/core/table-changes.js";
import { type Kernel, namespaceOf } from "../kernel/kernel.js";
import { readNetworkTable } from "../kernel/network-tables.js";
import { NftTableReconciler, type Repairs } from "../kernel/nft-table-reconciler.js";
import {
  getLink,
  LIST_ADDRESSES,
  parseAddresses,
  parseMac,
  setMac,
} from "../netlink/core/route-messages.js";
import type { TaskTable } from "../netlink/core/task-rules.js";
import { NetlinkError, NetlinkSocket } from "../netlink/netlink-socket.js";
import { TaskRuleset } from "../netlink/task-ruleset.js";
import { routeRequests, type TaskLinks } from "./core/task-routes.js";
import { removedBackendsBetween, type TaskTables } from "./core/task-tables.js";
import { hasNonLoopbackSockets } from "./core/udp-sockets.js";

interface OpenRules {
  readonly ruleset: TaskRuleset;
  readonly tables: Readonly<Record<Family, NftTableReconciler<TaskTable>>>;
}

/** One call at a time, except `close`. The methods throw KernelRefusedError, or that the namespace is gone. */
export class TaskNamespace {
  /** The task's first process, with which the namespace disappears. */
  readonly pid: number;
  #rules: OpenRules | undefined;
  #isClosed = false;
  /** Tables in the namespace; flows to removed backends may not be deleted yet. */
  #applied: TaskTables = [];
  /** Tables whose removed backends have no flows left. */
  #flushed: TaskTables = [];
  /** Routes and MAC addresses in the namespace, as JSON. */
  #links = "";
  #mayHaveDrifted = false;

  constructor(pid: number) {
    this.pid = pid;
  }

  async apply(links: TaskLinks, tables: TaskTables): Promise<void> {
    if (JSON.stringify(links) !== this.#links) await this.#configureLinks(links);
    for (const table of tables) {
      const rules = await this.#open();
      await rules.tables[table.family].apply(table);
    }
    this.#applied = tables;
  }

  /** Whether another program has changed the namespace's rules since the last repair. */
  async mayHaveDrifted(): Promise<boolean> {
    this.#mayHaveDrifted ||= (await this.#rules?.ruleset.takeForeignChange()) ?? false;
    return this.#mayHaveDrifted;
  }

  async repair(links: TaskLinks, tables: TaskTables): Promise<Repairs> {
    await this.#configureLinks(links);
    if (!(await this.mayHaveDrifted())) return [];
    const repairs: string[] = [];
    for (const table of tables) {
      const rules = await this.#open();
      repairs.push(...(await rules.tables[table.family].repair(table)));
    }
    this.#mayHaveDrifted = false;
    return repairs;
  }

  async dropStaleFlows(kernel: Kernel): Promise<void> {
    const applied = this.#applied;
    const lost = removedBackendsBetween(this.#flushed, applied);
    if (lost.length > 0 && hasUdpSockets(this.pid))
      for (const { vip, backend } of lost) {
        const match = ["-p", "udp", "--orig-dst", vip, "--reply-src", backend];
        await kernel.deleteConntrackEntries(match, namespaceOf(this.pid));
      }
    this.#flushed = applied;
  }

  /** Closes the netlink socket, which would keep the namespace alive. */
  close(): void {
    this.#isClosed = true;
    this.#rules?.ruleset[Symbol.dispose]();
  }

  async #open(): Promise<OpenRules> {
    if (this.#rules !== undefined) return this.#rules;
    const ruleset = await TaskRuleset.open(namespaceOf(this.pid));
    if (this.#isClosed) ruleset[Symbol.dispose]();
    const tables = { ip: new NftTableReconciler(ruleset), ip6: new NftTableReconciler(ruleset) };
    return (this.#rules = { ruleset, tables });
  }

  async #configureLinks(links: TaskLinks): Promise<void> {
    const { macs, replies, routes } = links;
    if (macs.length + replies.length + routes.length > 0) {
      using socket = await NetlinkSocket.open(namespaceOf(this.pid), "route");
      const indexes = parseAddresses(await socket.dump(LIST_ADDRESSES));
      for (const { address, mac } of macs) {
        const index = indexes.get(address);
        if (index !== undefined && parseMac(await socket.send(getLink(index))) !== mac)
          await socket.send(setMac(index, mac));
      }
      for (const request of routeRequests(links, indexes))
        await socket.send(request).catch(unlessPresent);
    }
    this.#links = JSON.stringify(links);
  }
}

function unlessPresent(error: unknown): void {
  if (!(error instanceof NetlinkError && error.errno === "EEXIST")) throw error;
}

/**
 * Whether a process's network namespace has UDP sockets that are not on loopback. Only then can
 * stale UDP flows exist. Reading `/proc` is much cheaper than running `conntrack` in each
 * namespace.
 */
function hasUdpSockets(pid: number): boolean {
  return ["udp", "udp6"].some((table) => {
    const sockets = readNetworkTable(pid, table);
    // Unreadable counts as having sockets.
    return sockets === undefined ? table === "udp" : hasNonLoopbackSockets(sockets);
  });
}
