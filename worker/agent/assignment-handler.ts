/**
 * Handles the managers' messages that change what this node runs: keeps the assignments with their
 * fence, stores them, and passes changes to the task runners.
 *
 * Invariants:
 * - An assignment is durable before the agent acts on it, except for secrets and configs, which are
 *   never stored.
 * - A message with a fence below the highest one seen is rejected as a whole.
 */
import type { AssignmentSet, TaskDependencies } from "../../shared/model/assignment.js";
import type { Fence } from "../../shared/model/fence.js";
import type { TaskId } from "../../shared/model/ids.js";
import { type NodeNetworks, withoutOwnPeers } from "../../shared/model/node-networks.js";
import { patched } from "../../shared/model/patch.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { AssignedPool } from "../volumes/assigned-pool.js";
import type { VolumeHolds } from "../volumes/volume-holds.js";
import { NodeRemovedError, OutdatedManagerError } from "./agent-errors.js";
import type { AgentStorage } from "./agent-storage.js";
import {
  applyAssignments,
  type Assignments,
  beginSession,
  raiseFence,
  withRegistryAuths,
} from "./core/apply-assignments.js";
import { addDependencies } from "./core/known-dependencies.js";
import type { RunnerSet } from "./runner-set.js";
import type { StatusReporter } from "./status-reporter.js";
import { restoreAssignments, toStoredAssignments } from "./stored-assignments.js";

export interface NetworkReconciler {
  /**
   * Resolves once the state is accepted: tasks on these networks can then be prepared.
   * @param applied called once the host matches this state, unless a newer one arrived before that;
   * and again whenever `busy` changes: the tasks that serve no longer, but have requests under way
   */
  update(networks: NodeNetworks, applied: (busy?: readonly TaskId[]) => void): Promise<void>;
}

export interface AssignmentHandlerOptions {
  readonly storage: AgentStorage;
  /** Absent where the host has no cluster networks. */
  readonly networks?: NetworkReconciler;
  readonly holds?: VolumeHolds | undefined;
  readonly pool?: AssignedPool | undefined;
  /** Called once this host's network matches the message with this fence. */
  readonly onNetworksApplied: (fence: Fence, busy: readonly TaskId[]) => void;
  readonly logger: Logger;
}

/** The tasks of one run of the agent. */
export interface RunningTasks {
  readonly runners: RunnerSet;
  readonly reporter: StatusReporter;
}

export class AssignmentHandler {
  readonly #options: AssignmentHandlerOptions;
  #assignments: Assignments = restoreAssignments([], []);
  #managers: readonly string[] = [];
  /** The network state that the patches received so far add up to. */
  #patchedNetworks: NodeNetworks | undefined;
  #memory: "kept" | "none" = "none";
  /** Messages from managers are handled one at a time, also across sessions. */
  #handling: Promise<unknown> = Promise.resolve();

  constructor(options: AssignmentHandlerOptions) {
    this.#options = options;
  }

  get assignments(): Assignments {
    return this.#assignments;
  }

  /** `host:port` of the managers in the most recent list. */
  get managers(): readonly string[] {
    return this.#managers;
  }

  /** `none`: unknown tasks may be running on this host. */
  get memory(): "kept" | "none" {
    return this.#memory;
  }

  /** Reads the stored state. */
  async restore(reporter: StatusReporter): Promise<void> {
    const { assignments, statuses, memory } = await this.#options.storage.read();
    this.#memory = memory;
    this.#managers = assignments.managers;
    this.#assignments = {
      ...restoreAssignments(assignments.tasks, assignments.templates),
      fence: assignments.fence,
      ...(assignments.pool && { pool: assignments.pool }),
    };
    if (memory === "kept") this.#options.pool?.set(assignments.pool);
    reporter.restore(statuses.filter(({ taskId }) => this.#assignments.tasks.has(taskId)));
  }

  /** A session starts with this fence. @throws OutdatedManagerError */
  async handleWelcome(fence: Fence): Promise<void> {
    await this.#enqueue(() => this.#save(beginSession(this.#raised(fence))));
  }

  /** @throws OutdatedManagerError, or NodeRemovedError if the fence is current */
  handleRemoval(fence: Fence): Promise<never> {
    return this.#enqueue(async () => {
      await this.#save(this.#raised(fence));
      throw new NodeRemovedError();
    });
  }

  async handleManagers(addresses: readonly string[]): Promise<void> {
    await this.#enqueue(async () => {
      this.#managers = addresses;
      await this.#save(this.#assignments);
    });
  }

  /** Adds secrets and configs, which are kept in memory only. */
  async handleDependencies(added: TaskDependencies): Promise<void> {
    await this.#enqueue(() => {
      const dependencies = addDependencies(this.#assignments.dependencies, added);
      this.#assignments = { ...this.#assignments, dependencies };
      return Promise.resolve();
    });
  }

  /** @throws OutdatedManagerError */
  handleAssignments(set: AssignmentSet, tasks: RunningTasks): Promise<"applied" | "gap"> {
    return this.#enqueue(() => this.#apply(set, tasks));
  }

  /** Resolves once all received messages are handled. */
  async idle(): Promise<void> {
    await this.#handling;
  }

  /**
   * A slow disk may still be writing a message of the previous session: the next one waits for it.
   */
  #enqueue<T>(act: () => Promise<T>): Promise<T> {
    const done = this.#handling.then(act);
    this.#handling = done.catch(() => undefined);
    return done;
  }

  async #apply(
    set: AssignmentSet,
    { runners, reporter }: RunningTasks,
  ): Promise<"applied" | "gap"> {
    const { logger, networks, onNetworksApplied } = this.#options;
    const result = applyAssignments(this.#assignments, set);
    if (result.kind === "outdated") throw this.#outdatedError(set.fence);
    if (result.kind === "gap") {
      const { reason } = result;
      logger.warn({ reason }, "missed an assignment, requesting a complete set");
      return "gap";
    }
    // Most increments only change the networks. The welcome has stored the term of their fence.
    const hasSameTasks =
      set.kind === "incremental" && result.changed.length + result.removed.length === 0;
    const hasSamePool = JSON.stringify(set.pool) === JSON.stringify(this.#assignments.pool);
    if (hasSameTasks && hasSamePool) this.#assignments = result.assignments;
    else await this.#save(result.assignments);
    this.#options.pool?.set(set.pool);
    const state = this.#networksAfter(set);
    if (state !== undefined)
      await networks?.update(state, (busy = []) => onNetworksApplied(set.fence, busy));
    this.#memory = "kept";
    for (const taskId of result.removed) runners.unassign(taskId, set.stopWithinMs);
    for (const taskId of result.changed) {
      const assignment = result.assignments.tasks.get(taskId);
      if (assignment === undefined) continue;
      reporter.merge(taskId, assignment.task.status);
      runners.assign(withRegistryAuths(assignment, set), set.stopWithinMs);
    }
    this.#options.holds?.confirm(set.holds ?? []);
    if (set.kind === "complete") runners.allowLaunches();
    return "applied";
  }

  /** @returns undefined if the networks have not changed */
  #networksAfter({ networks, networksPatch }: AssignmentSet): NodeNetworks | undefined {
    if (networksPatch === undefined) return networks;
    this.#patchedNetworks = patched(this.#patchedNetworks, networksPatch) as NodeNetworks;
    return withoutOwnPeers(this.#patchedNetworks);
  }

  /**
   * Stores the assignments before they apply: an assignment lost in a crash must not have had any
   * effect.
   */
  async #save(assignments: Assignments): Promise<void> {
    await this.#options.storage.saveAssignments(toStoredAssignments(assignments, this.#managers));
    this.#assignments = assignments;
  }

  #raised(fence: Fence): Assignments {
    const raised = raiseFence(this.#assignments, fence);
    if (raised === undefined) throw this.#outdatedError(fence);
    return raised;
  }

  #outdatedError(sent: Fence): OutdatedManagerError {
    return new OutdatedManagerError({ seen: this.#assignments.fence, sent });
  }
}
