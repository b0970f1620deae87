/**
 * The leader prepares hosts for their termination, and has failed ones replaced. `core/` decides;
 * this file reads the state and executes the steps.
 */
import { MINUTE_MS, SECOND_MS } from "../../../shared/core/time.js";
import type { ClusterVolume } from "../../../shared/docker-api/volume.js";
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import { copyVolume, removeOriginal } from "./archive-transfer.js";
import type { Cluster } from "./cluster.js";
import { instanceToReplace } from "./core/failed-hosts.js";
import { planSteps, type Step } from "./core/leaving-hosts.js";
import { type ClusterNode, type Instance, troubledHosts, TroubleTimer } from "./core/situation.js";
import type { InstanceGroups } from "./instance-groups.js";

/** A hook needs few heartbeats, and a group may take a moment to list an instance as unhealthy. */
const REPEAT_MS = MINUTE_MS;
const RETRY_MS = 10 * SECOND_MS;
/** Each attempt may read whole volumes. */
const RETRY_MOVE_MS = MINUTE_MS;

export interface FleetDutyOptions {
  readonly cluster: Cluster;
  readonly groups: InstanceGroups;
  readonly instanceId: string;
  readonly clock: Clock;
  readonly logger: Logger;
}

type Action = Step | { readonly kind: "replace"; readonly instance: Instance };

export class FleetDuty {
  readonly #options: FleetDutyOptions;
  #timer = new TroubleTimer();
  /** The time before which a step is not repeated, by its kind and host. */
  readonly #notBeforeMs = new Map<string, number>();

  constructor(options: FleetDutyOptions) {
    this.#options = options;
  }

  /** Executes one round. @returns `busy` if the next steps should follow soon */
  async attend(): Promise<"busy" | "idle"> {
    const { clock, cluster, groups, instanceId: self } = this.#options;
    const fleet = await groups.list();
    const listed = await cluster.nodes();
    const troubled = troubledHosts({ ...fleet, nodes: listed });
    const waitedMs = this.#timer.observe(troubled, clock.nowMs());
    if (troubled.size === 0) return "idle";
    // Tasks are read before volumes: a volume is reported before the task that has created it ends.
    const withTasks = await Promise.all(
      listed.map(async (node) =>
        troubled.get(node.hostname) === "leaving" ? await cluster.withTasks(node) : node,
      ),
    );
    const nodes = await cluster.withVolumes(withTasks, [...troubled.keys()]);
    const situation = { ...fleet, nodes, self, waitedMs };
    const actions: Action[] = [...planSteps(situation)];
    const failed = instanceToReplace(situation);
    if (failed !== undefined) actions.push({ kind: "replace", instance: failed });
    for (const [key, atMs] of this.#notBeforeMs)
      if (atMs <= clock.nowMs()) this.#notBeforeMs.delete(key);
    for (const action of actions) {
      const attempt = this.#attempt(action);
      // A move may outlast the timeout of the hook, which only further rounds extend.
      if (!isCopying(action)) await attempt;
    }
    const isLeaving = fleet.instances.some(({ state }) => state === "leaving");
    return isLeaving || actions.length > 0 ? "busy" : "idle";
  }

  /** Call it while another manager leads, because hosts may recover and fail again meanwhile. */
  forget(): void {
    this.#timer = new TroubleTimer();
  }

  /** Never rejects: a step that fails for one host must not keep the other hosts waiting. */
  async #attempt(action: Action): Promise<void> {
    const { clock, logger } = this.#options;
    const instance = "node" in action ? action.node.hostname : action.instance.id;
    const key = `${action.kind} ${instance}`;
    if (this.#notBeforeMs.has(key)) return;
    const fields = {
      instance,
      step: action.kind,
      ...("successor" in action && { successor: action.successor.hostname }),
      ...("reason" in action && { reason: action.reason }),
    };
    this.#notBeforeMs.set(key, Number.POSITIVE_INFINITY);
    let pauseMs = action.kind === "hold" || action.kind === "replace" ? REPEAT_MS : 0;
    try {
      await this.#execute(action);
      if (action.kind === "retain") logger.warn(fields, "an instance is kept with its volumes");
      else if (action.kind === "replace") logger.warn(fields, "a host has failed, and is replaced");
      else if (action.kind === "hold") logger.info(fields, "the termination of an instance waits");
      else logger.info(fields, "an instance is terminated");
    } catch (error) {
      logger.warn({ ...fields, error }, "a step has failed; retrying");
      pauseMs = isCopying(action) ? RETRY_MOVE_MS : RETRY_MS;
    }
    this.#notBeforeMs.set(key, clock.nowMs() + pauseMs);
  }

  #execute(action: Action): Promise<void> {
    const { cluster, groups } = this.#options;
    if ("instance" in action) return groups[action.kind](action.instance);
    if (!("successor" in action)) return cluster[action.kind](action.node);
    const { kind, node, successor } = action;
    if (kind === "move") return this.#handOver(node, successor);
    if (kind === "transfer") return this.#transferVolumes(node, successor);
    return cluster[kind](node, successor);
  }

  async #handOver(node: ClusterNode, successor: ClusterNode): Promise<void> {
    const { cluster, logger } = this.#options;
    if (!(await cluster.carriesOutOperations())) {
      await this.#moveVolumes(node, successor);
      return;
    }
    const volumes = movable(node, await cluster.volumes())
      .filter(({ Role }) => Role === "current")
      .map(({ Key, Name }) => Key ?? Name);
    if (volumes.length === 0)
      throw new FailedPreconditionError(
        `no copy on ${node.hostname} is the current one, and only that can be moved: see \`skep volume ls\``,
      );
    await cluster.handOver(node, successor, volumes);
    logger.info(
      { instance: node.hostname, successor: successor.hostname, volumes },
      "moved volumes",
    );
  }

  /**
   * An upgrade replaces the managers of release 0.4.0, which know only single moves.
   * A group that cannot move does not keep the others on the host.
   */
  async #moveVolumes(node: ClusterNode, successor: ClusterNode): Promise<void> {
    const { cluster, logger } = this.#options;
    const tried = new Set<string | undefined>();
    const errors: unknown[] = [];
    for (const volume of movable(node, await cluster.volumes())) {
      if (tried.has(volume.Key)) continue;
      for (const key of volume.Group ?? []) tried.add(key);
      const route = { instance: node.hostname, successor: successor.hostname };
      await cluster.move(volume, successor).then(
        () => logger.info({ ...route, volumes: volume.Group }, "moved volumes"),
        (error: unknown) => errors.push(error),
      );
    }
    if (errors.length > 0) throw errors[0];
  }

  /**
   * Continues an interrupted transfer. It never removes a copy, because a former leader may be removing the
   * original at the same time.
   */
  async #transferVolumes(node: ClusterNode, successor: ClusterNode): Promise<void> {
    const { cluster, logger } = this.#options;
    const all = await cluster.volumes();
    for (const original of movable(node, all)) {
      const hasCopy = all.some(
        (copy) => copy.Name === original.Name && copy.NodeID === successor.id,
      );
      if (!hasCopy) await copyVolume(cluster.client, original, successor.id);
      const bytes = await removeOriginal(cluster.client, original, successor.id);
      const route = { instance: node.hostname, successor: successor.hostname };
      logger.info(
        { ...route, volume: original.Name, bytes },
        "transferred a volume as an archive, which has no ACLs and no extended attributes",
      );
    }
  }
}

function isCopying({ kind }: Action): boolean {
  return kind === "move" || kind === "transfer";
}

function movable(node: ClusterNode, all: readonly ClusterVolume[]): readonly ClusterVolume[] {
  const names = node.volumes
    .filter(({ isDisposable, isKept }) => !isDisposable && !isKept)
    .map(({ name }) => name);
  return all.filter(({ Name, NodeID }) => NodeID === node.id && names.includes(Name));
}
