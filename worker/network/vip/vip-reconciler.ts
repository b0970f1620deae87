/**
 * Programs the network namespace of every task on this node: the nftables table of virtual
 * addresses, and routes to the other subnets of its networks. A namespace is identified by the
 * task's first process and disappears with it.
 */
import { readFile } from "node:fs/promises";

import type { TaskId } from "../../../shared/model/ids.js";
import type { NodeNetworks } from "../../../shared/model/node-networks.js";
import type { NftTable } from "../kernel/core/nft-table.js";
import { type Kernel, namespaceOf } from "../kernel/kernel.js";
import { NftRuleset } from "../kernel/nft-ruleset.js";
import { NftTableReconciler, type Repairs } from "../kernel/nft-table-reconciler.js";
import {
  macCommands,
  replyCommands,
  replyRoutesOf,
  requiredMacs,
  routeCommands,
  routesOf,
} from "./core/task-routes.js";
import {
  removedBackendsBetween,
  type TablesByNetworks,
  type TaskTables,
  vipTablesOfTasks,
} from "./core/task-tables.js";
import { hasNonLoopbackSockets } from "./core/udp-sockets.js";

/** Concurrent processes; each mostly waits for the kernel. */
const CONCURRENCY = 16;
/** Tasks with an open `nft`, about 1.5 MB each; further tasks are programmed more slowly. */
const OPEN_PROCESSES_MAX = 100;

interface TaskNamespace {
  readonly pid: number;
  readonly rules: NftRuleset;
  readonly tableReconcilers: Readonly<Record<NftTable["family"], NftTableReconciler>>;
  /** Tables in the namespace; flows to removed backends may not be deleted yet. */
  desired: TaskTables;
  /** Tables whose removed backends have no flows left. */
  flushed: TaskTables;
  /** Routes and MAC addresses in the namespace, as JSON. */
  links: string;
}

export interface TaskRepairs {
  readonly taskId: TaskId;
  readonly repairs: Repairs;
}

export class VipReconciler {
  readonly #kernel: Kernel;
  readonly #tasks = new Map<TaskId, TaskNamespace>();
  /** The tables that were applied last. */
  #tables: TablesByNetworks = new Map();
  /** The namespace could not be programmed: its task has ended, or the next pass retries. */
  readonly #onFailure: (taskId: TaskId, cause: unknown) => void;

  constructor(kernel: Kernel, onFailure: (taskId: TaskId, cause: unknown) => void) {
    this.#kernel = kernel;
    this.#onFailure = onFailure;
  }

  /** @param pid of the task's first process, whose namespace is the task's */
  addTask(taskId: TaskId, pid: number): "known" | "new" {
    if (this.#tasks.get(taskId)?.pid === pid) return "known";
    this.removeTask(taskId);
    const mode = this.#tasks.size < OPEN_PROCESSES_MAX ? "kept-open" : "per-change";
    const rules = new NftRuleset(this.#kernel, { namespace: namespaceOf(pid), mode: mode });
    const tableReconcilers = {
      ip: new NftTableReconciler(rules),
      ip6: new NftTableReconciler(rules),
    };
    this.#tasks.set(taskId, { pid, rules, tableReconcilers, desired: [], flushed: [], links: "" });
    return "new";
  }

  removeTask(taskId: TaskId): void {
    this.#tasks.get(taskId)?.rules.close();
    this.#tasks.delete(taskId);
  }

  /** Closes idle processes until the next change. */
  closeIdle(): void {
    for (const { rules } of this.#tasks.values()) rules.close();
  }

  pids(): ReadonlyMap<TaskId, number> {
    return new Map([...this.#tasks].map(([taskId, { pid }]) => [taskId, pid]));
  }

  /** The processes of the tasks whose namespaces have rules. */
  pidsWithRules(): ReadonlyMap<TaskId, number> {
    return new Map([...this.pids()].filter(([taskId]) => this.#tasks.get(taskId)?.desired.length));
  }

  /** @returns the tasks whose namespaces are up to date */
  async apply(node: NodeNetworks): Promise<ReadonlySet<TaskId>> {
    const { byTask, byNetworks } = vipTablesOfTasks(node, this.#tasks.keys(), this.#tables);
    this.#tables = byNetworks;
    const upToDate = new Set<TaskId>();
    await this.#each([...this.#tasks], async ([taskId, task]) => {
      const desired = byTask.get(taskId) ?? [];
      await this.#configureLinks(taskId, task, node);
      for (const table of desired) await task.tableReconcilers[table.family].apply(table);
      task.desired = desired;
      // A restarted task has another namespace.
      if (this.#tasks.get(taskId) === task) upToDate.add(taskId);
    });
    return upToDate;
  }

  /**
   * The part that may follow after the pass is reported as applied: deletes flows to removed
   * backends.
   */
  async applyDeferred(): Promise<void> {
    for (const { desired, rules } of this.#tasks.values()) if (desired.length > 0) rules.open();
    const outdated = [...this.#tasks].filter(([, { desired, flushed }]) => desired !== flushed);
    await this.#each(outdated, async ([, task]) => {
      const { desired } = task;
      await this.#dropStaleFlows(task, desired);
      task.flushed = desired;
    });
  }

  /** Reads the namespaces of these tasks and repairs drift. */
  async repair(node: NodeNetworks, taskIds: readonly TaskId[]): Promise<readonly TaskRepairs[]> {
    const { byTask } = vipTablesOfTasks(node, taskIds, this.#tables);
    const results: TaskRepairs[] = [];
    const tasks = [...this.#tasks].filter(([taskId]) => byTask.has(taskId));
    await this.#each(tasks, async ([taskId, task]) => {
      const { tableReconcilers } = task;
      const repairs: string[] = [];
      task.links = "";
      await this.#configureLinks(taskId, task, node);
      for (const table of byTask.get(taskId) ?? []) {
        repairs.push(...(await tableReconcilers[table.family].repair(table)));
      }
      results.push({ taskId, repairs });
    });
    return results;
  }

  async #configureLinks(taskId: TaskId, task: TaskNamespace, node: NodeNetworks): Promise<void> {
    const routes = routesOf(node, taskId);
    const macs = requiredMacs(node, taskId);
    const replies = replyRoutesOf(node, taskId);
    const text = JSON.stringify([routes, macs, replies]);
    if (text === task.links) return;
    if (routes.length + macs.length + replies.length > 0) {
      const namespace = namespaceOf(task.pid);
      const links = await this.#kernel.links(namespace);
      const rules = replies.length > 0 ? await this.#kernel.routingRules(namespace) : [];
      const lines = [
        ...macCommands(macs, links),
        ...routeCommands(routes, links),
        ...replyCommands(replies, links, rules),
      ];
      await this.#kernel.ipBatch(lines, namespace);
    }
    task.links = text;
  }

  async #dropStaleFlows({ pid, flushed }: TaskNamespace, desired: TaskTables): Promise<void> {
    const lost = removedBackendsBetween(flushed, desired);
    if (lost.length === 0 || !(await hasUdpSockets(pid))) return;
    for (const { vip, backend } of lost) {
      const match = ["-p", "udp", "--orig-dst", vip, "--reply-src", backend];
      await this.#kernel.deleteConntrackEntries(match, namespaceOf(pid));
    }
  }

  async #each(
    tasks: readonly (readonly [TaskId, TaskNamespace])[],
    act: (task: readonly [TaskId, TaskNamespace]) => Promise<void>,
  ): Promise<void> {
    const queue = [...tasks];
    const work = async (): Promise<void> => {
      for (let task = queue.shift(); task !== undefined; task = queue.shift()) {
        try {
          await act(task);
        } catch (cause) {
          this.#onFailure(task[0], cause);
        }
      }
    };
    await Promise.all(Array.from({ length: CONCURRENCY }, work));
  }
}

/**
 * Whether a process's network namespace has UDP sockets that are not on loopback. Only then can
 * stale UDP flows exist. Reading `/proc` is much cheaper than running `conntrack` in each
 * namespace.
 */
async function hasUdpSockets(pid: number): Promise<boolean> {
  for (const table of ["udp", "udp6"]) {
    const sockets = await readFile(`/proc/${pid}/net/${table}`, "utf8").catch(() => undefined);
    // Unreadable counts as having sockets.
    if (sockets === undefined ? table === "udp" : hasNonLoopbackSockets(sockets)) return true;
  }
  return false;
}
