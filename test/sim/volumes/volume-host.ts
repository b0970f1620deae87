/** The volumes on the disk of a simulated worker, and the containers that write to them. */
import type { EventEmitter } from "node:events";

import type { DirectoryUse, ReportedVolumes } from "../../../shared/docker-api/node-spec.js";
import { isBackupHelper } from "../../../shared/model/backup.js";
import { newId, type TaskId } from "../../../shared/model/ids.js";
import { macOf } from "../../../shared/model/mac-address.js";
import {
  localVolumes,
  VOLUME_RESTORED_LABEL,
  VOLUME_SLOT_LABEL,
} from "../../../shared/model/volumes/local-volumes.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Random } from "../../../shared/ports/random.js";
import { STATE_FORMAT } from "../../../shared/rpc/state-format.js";
import type { TaskRun } from "../../../worker/engine/engine.js";
import { VolumeHolds } from "../../../worker/volumes/volume-holds.js";
import type { SimWorker } from "../cluster/sim-worker.js";
import { DEFAULT_BEHAVIOUR } from "../container-behaviour.js";
import type { EngineOperation } from "../simulated-engine.js";
import type { Container, Content, Copy, Happenings } from "./facts.js";
import type { StandbyHost } from "./standbys/standby-host.js";

const STOP_MS_MAX = 1_500;
const JOB_MS = 3_000;

interface HostContext {
  readonly clock: Clock;
  readonly random: Random;
  readonly events: EventEmitter<Happenings>;
}

export class VolumeHost {
  readonly name: string;
  readonly worker: SimWorker;
  copies: readonly Copy[] = [];
  /** Those of the present process. */
  holds: VolumeHolds;
  /** Absent unless the simulation has called `givePools`. */
  standby: StandbyHost | undefined;
  readonly #context: HostContext;
  readonly #runs = new Map<TaskId, TaskRun>();
  readonly #containers = new Map<TaskId, Container>();
  readonly #started = new Set<TaskId>();
  #directoryUses: readonly DirectoryUse[] = [];

  constructor(worker: SimWorker, context: HostContext) {
    const { engine, name } = worker;
    this.name = name;
    this.worker = worker;
    this.holds = new VolumeHolds(context);
    this.#context = context;
    worker.volumeOptions = (clock, ownEngine) => {
      this.holds = new VolumeHolds({ clock });
      return {
        directories: {
          load: () => Promise.resolve(this.#directoryUses),
          save: (uses) => Promise.resolve(void (this.#directoryUses = uses)),
          resolve: (path) => Promise.resolve(path),
        },
        holds: this.holds,
        release: { StateFormat: STATE_FORMAT },
        volumes: () => this.report(),
        ...this.standby?.start(clock, ownEngine),
      };
    };
    engine.description = { ...engine.description, Hostname: name };
    engine.behaviourOf = (run) => {
      this.#runs.set(run.taskId, run);
      const stopMs = context.random.below(STOP_MS_MAX);
      return { ...DEFAULT_BEHAVIOUR, stopMs, ...(isJob(run) && { endsAfterMs: JOB_MS }) };
    };
    engine.onOperation = (operation) => this.#onOperation(operation);
    engine.onStarted = (taskId) => {
      // A restored copy belongs to no workload.
      if (isBackupHelper({ Labels: this.#runs.get(taskId)!.template.serviceLabels })) return;
      const container = this.#containers.get(taskId)!;
      this.#started.add(taskId);
      context.events.emit("started", container);
      this.#write(container);
    };
    context.events.on("tick", () => this.running().forEach((one) => this.#write(one)));
  }

  /** How long its agent has had a session; 0 without one. */
  get connectedMs(): number {
    const { state, stateSinceMs } = this.worker;
    return state.kind === "connected" ? this.#context.clock.nowMs() - stateSinceMs : 0;
  }

  find(name: string): Copy | undefined {
    return this.copies.find((copy) => copy.name === name);
  }

  create(name: string, id: string, labels: Copy["labels"]): Copy {
    const copy = { id, host: this.name, name, labels, content: { root: id, writes: [] } };
    this.copies = [...this.copies, copy];
    return copy;
  }

  overwrite(copy: Copy, content: Content): void {
    const former = copy.content;
    copy.content = content;
    this.#context.events.emit("destroyed", copy, former);
  }

  rename(copy: Copy, name: string, labels: Copy["labels"]): void {
    copy.name = name;
    copy.labels = { ...copy.labels, ...labels };
    this.#context.events.emit("renamed", copy);
  }

  discard(copy: Copy): void {
    this.copies = this.copies.filter((other) => other !== copy);
    this.#context.events.emit("destroyed", copy, copy.content);
  }

  /** An empty host of the same name takes its place, and is not in the cluster yet. */
  destroy(): void {
    const lost = this.copies;
    this.worker.leave();
    this.copies = [];
    this.#directoryUses = [];
    this.#context.events.emit("diskLost", this.name, lost);
  }

  /** @param copy selects the containers that mount it */
  containers(copy?: Copy): readonly Container[] {
    const all = this.worker.engine.present().map((taskId) => this.#containers.get(taskId)!);
    return all.filter(({ copies }) => copy === undefined || copies.includes(copy));
  }

  running(copy?: Copy): readonly Container[] {
    const { engine } = this.worker;
    return this.containers(copy).filter(
      ({ taskId }) => engine.actualState(taskId).kind === "running",
    );
  }

  #onOperation({ kind, taskId }: EngineOperation): void {
    const state = this.worker.engine.actualState(taskId);
    if (kind === "prepare" && state.kind === "created") this.#mount(this.#runs.get(taskId)!);
    const wasStopped = kind === "stop" && state.kind === "exited" && state.exitCode === 143;
    if (!wasStopped || !this.#started.delete(taskId)) return;
    const container = this.#containers.get(taskId)!;
    this.#write(container);
    this.#context.events.emit("stopped", container);
  }

  /** The engine creates the missing volumes of a container, empty. */
  #mount(run: TaskRun): void {
    const { serviceName: service, template } = run.template;
    const mounts = template.ContainerSpec?.Mounts ?? [];
    const labels = run.slot === 0 ? {} : { [VOLUME_SLOT_LABEL]: `${service}.${run.slot}` };
    const copies = localVolumes(template)
      .map((source) => source.replace("{{.Task.Slot}}", String(run.slot)))
      .map((name) => this.find(name) ?? this.create(name, newId(this.#context.random), labels));
    const task = this.worker.disk.assignments?.tasks.find(({ id }) => id === run.taskId);
    this.#containers.set(run.taskId, {
      taskId: run.taskId,
      host: this.name,
      service,
      slot: run.slot === 0 ? this.name : String(run.slot),
      isJob: isJob(run),
      isReader: mounts.every(({ ReadOnly }) => ReadOnly),
      copies,
      macs: (task?.addresses ?? []).map(({ addresses }) => macOf(addresses)),
    });
    this.worker.hostChanged();
  }

  /** A task writes to all of its volumes at the same moment. */
  #write({ copies, isReader }: Container): void {
    for (const copy of isReader ? [] : copies) {
      const write = { atMs: this.#context.clock.nowMs() };
      copy.content = { ...copy.content, writes: [...copy.content.writes, write] };
      this.#context.events.emit("written", write);
    }
  }

  report(): ReportedVolumes {
    const byName = <T>(valueOf: (copy: Copy) => T | undefined): Record<string, T> =>
      Object.fromEntries(
        this.copies.flatMap((copy) => {
          const value = valueOf(copy);
          return value === undefined ? [] : [[copy.name, value]];
        }),
      );
    return {
      Volumes: byName(({ labels }) => labels[VOLUME_SLOT_LABEL] ?? ""),
      RestoredVolumes: byName(({ labels }) => labels[VOLUME_RESTORED_LABEL]),
      VolumeDetails: byName(({ id, isPooled, labels }) => ({
        ID: id,
        Labels: labels,
        Options: {},
        ...(isPooled && { Pooled: true }),
      })),
    };
  }
}

function isJob({ template }: TaskRun): boolean {
  return template.template.ContainerSpec?.Image === "job";
}
