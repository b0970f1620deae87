/** An operation stops only the slots that use its volumes, and a backup stops them within its limit. */
import { leavesDataAlone } from "../../../../manager/features/volumes/operations/core/nodes/choose-node.js";
import { findVolume } from "../../../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { findRecord } from "../../../../manager/store/records/core/read-records.js";
import type { TaskId } from "../../../../shared/model/ids.js";
import type { VolumeOperation } from "../../../../shared/records/volume-operation.js";
import type { Container } from "../facts.js";
import { STOP_LIMIT_MS, workloadNameOf, workloadOf } from "../workloads.js";
import type { World } from "../world.js";

/** For the engine to start a container, and for the next tick. */
const START_MS = 1_500;

interface Run {
  readonly container: Container;
  readonly process: unknown;
  /** The last operation on its volumes. */
  operation?: VolumeOperation["operation"];
  /** Something else than an operation may stop it, or delay its successor. */
  isDisturbed?: true;
  stoppedMs?: number;
}

export class StopCheck {
  readonly #world: World;
  /** Each until its slot has started again. */
  readonly #runs = new Map<TaskId, Run>();
  /** With the ids of the copies of the volumes that were asked for. */
  readonly #operations = new Map<
    string,
    { operation: VolumeOperation; key: string; copyIds: readonly string[] }
  >();

  constructor(world: World) {
    const { cluster, events } = world;
    this.#world = world;
    events.on("began", (operation, request) => {
      const [key = ""] = request?.volumes ?? operation.volumes;
      const copyIds = findVolume(world.view, key)?.copies.map(({ id }) => id) ?? [];
      if (!leavesDataAlone(operation))
        this.#operations.set(operation.id, { operation, key, copyIds });
    });
    events.on("ended", ({ id }) => this.#operations.delete(id));
    events.on("started", (container) => this.#started(container));
    events.on("stopped", (container) => this.#stopped(container));
    events.on("stateRestored", () => {
      this.#runs.clear();
      this.#operations.clear();
    });
    events.on("tick", () => this.#runs.forEach((run) => this.#checkLimit(run)));
    cluster.store.watch(() => this.#runs.forEach((run) => this.#noteCauses(run)));
  }

  #started(container: Container): void {
    for (const [
      taskId,
      {
        container: { service, slot },
      },
    ] of this.#runs)
      if (service === container.service && slot === container.slot) this.#runs.delete(taskId);
    if (this.#world.view.task(container.taskId)?.desired === "shutdown") return;
    const run = { container, process: this.#world.host(container.host).worker.process };
    this.#runs.set(container.taskId, run);
    this.#noteCauses(run);
  }

  #noteCauses(run: Run): void {
    const { view } = this.#world;
    const { copies, host, isReader, service, slot, taskId } = run.container;
    const task = view.task(taskId);
    const node = view.node(this.#world.host(host).worker.nodeId);
    const isUpdated =
      task === undefined || view.service(task.serviceId)?.revision !== task.revision;
    const isDown = run.stoppedMs === undefined && node?.status.state !== "ready";
    if (isUpdated || isDown || node?.spec.Availability !== "active") run.isDisturbed = true;
    const { chosenNodeId, conflictingNodeId } =
      findRecord(view, "directories", `${service}.${slot}`)?.facts ?? {};
    const isRelocated = chosenNodeId !== undefined && chosenNodeId !== task?.nodeId;
    const isScaledAway = task?.desired === "remove" && workloadOf(service).hasDirectory === true;
    if (isRelocated || isScaledAway || conflictingNodeId !== undefined) run.isDisturbed = true;
    const isShared = workloadOf(service).owner === undefined && !isReader;
    for (const { copyIds, key, operation } of this.#operations.values()) {
      if (workloadNameOf(key) !== workloadNameOf(service)) continue;
      if (isShared || copies.some(({ id }) => copyIds.includes(id)))
        run.operation = operation.operation;
    }
  }

  #stopped({ host, service, slot, taskId }: Container): void {
    const run = this.#runs.get(taskId);
    if (run === undefined || run.isDisturbed) return;
    run.stoppedMs = this.#world.cluster.nowMs;
    if (run.operation === undefined)
      this.#world.report("only the slots concerned stop", `${service}.${slot} on ${host}`);
  }

  #checkLimit(run: Run): void {
    const {
      container: { host, isJob, service, slot },
      operation,
      stoppedMs,
    } = run;
    if (stoppedMs === undefined || isJob) return;
    const { engine, process } = this.#world.host(host).worker;
    const isHostWell =
      process === run.process && process?.state === "awake" && engine.availability === "there";
    if (!isHostWell || operation !== "backup") run.isDisturbed = true;
    if (!run.isDisturbed && this.#world.cluster.nowMs - stoppedMs > STOP_LIMIT_MS + START_MS)
      this.#world.report("a stop ends within its limit", `${service}.${slot} on ${host}`);
  }
}
