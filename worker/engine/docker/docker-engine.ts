/**
 * Runs tasks as containers of the host's Docker engine: one container per task, identified by its
 * labels, and one event stream for all of them. No state is stored outside the engine, except for
 * secrets and configs in memory: after a restart all containers are found by label.
 */
import { Limiter } from "../../../shared/async/limiter.js";
import { SECOND_MS } from "../../../shared/core/time.js";
import type { NodeDescription } from "../../../shared/docker-api/node-spec.js";
import { dockerodeOf } from "../../../shared/engine/dockerode-modem.js";
import {
  type ApiVersion,
  EngineClient,
  EngineResponseError,
} from "../../../shared/engine/engine-client.js";
import { isMissing, undefinedIfMissing } from "../../../shared/engine/response-status.js";
import { EngineUnavailableError, TaskRefusedError } from "../../../shared/errors/engine-errors.js";
import type { Measurements } from "../../../shared/metrics/measurements.js";
import type { TaskId } from "../../../shared/model/ids.js";
import type { LogLines, LogOptions } from "../../../shared/model/task-log.js";
import { tracksAnonymousVolumes } from "../../../shared/model/volumes/anonymous-volumes.js";
import { localVolumes } from "../../../shared/model/volumes/local-volumes.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import { fillPlaceholders } from "../../../shared/template/core/placeholders.js";
import type { ApiSocket } from "../../api-socket/api-socket.js";
import type { PulledImages } from "../../disk/pulled-images.js";
import type { ClusterImages } from "../../images/cluster-images.js";
import { describeNetwork, type NetworkCapability } from "../../network/core/network-capability.js";
import type { NetworkPlane } from "../../network/network-plane.js";
import { ABSENT, type TaskObservation } from "../core/observation.js";
import type {
  Engine,
  EngineEvent,
  EngineIdentity,
  Images,
  LogSource,
  ProbedTask,
  Prober,
  StopOptions,
  TaskRun,
  TaskUsage,
  UsageSource,
} from "../engine.js";
import type { Owner } from "../memory-files.js";
import { taskValues } from "../task-files.js";
import { AttachedContainers } from "./attached-containers.js";
import type { Confiner } from "./confiner.js";
import { confirmExit } from "./confirm-exit.js";
import { containerConfig } from "./container-config.js";
import { ContainerCreator } from "./container-creator.js";
import { taskLabels } from "./container-labels.js";
import { readContainerLog } from "./container-log.js";
import { containerProber } from "./container-prober.js";
import { type ContainerInspect, observationOf } from "./container-state.js";
import { readContainerUsage } from "./container-usage.js";
import {
  containerRoot,
  dataFolders,
  descriptionOf,
  type EngineInfo,
  type PrivilegedTasks,
} from "./engine-description.js";
import { containerEvents, withOtherEvents } from "./engine-events.js";
import { EnginePinger } from "./engine-pinger.js";
import { FileMounts } from "./file-mounts.js";
import { configuredNetwork, OverlayNetworks, type PreparedNetworks } from "./overlay-networks.js";
import { requireApi, requireOptions } from "./required-api.js";
import { TaskContainers } from "./task-containers.js";
import type { VolumeList } from "./volume-list.js";
import type { VolumeProvider } from "./volume-provider.js";

/** Added to a task's grace period: after it the engine kills the container and cleans up. */
const STOP_MARGIN_MS = 60_000;
/** Starting is the expensive part, and this many keep an engine on two cores busy. */
const CONCURRENT_STARTS = 8;
/** Limit of concurrent inspections: after a daemon restart a thousand may be pending. */
const CONCURRENT_INSPECTS = 16;
/**
 * How often containers are listed to find missed events: an engine drops events without a sign if
 * their reader is slow.
 */
const LIST_PERIOD_MS = 30_000;

export interface DockerEngineOptions {
  readonly identity: EngineIdentity;
  readonly socketPath: string;
  /** Network features of the host's kernel, beyond the engine's own networks. */
  readonly network: NetworkCapability;
  /** The default is `deny`. */
  readonly privilegedTasks?: PrivilegedTasks | undefined;
  /** Absent if tasks cannot use cluster networks. */
  readonly plane?: NetworkPlane;
  /** Mounted in place of the engine's socket. Absent: tasks get the engine's own. */
  readonly apiSocket?: ApiSocket;
  /** Records what is pulled. Absent: images are never removed. */
  readonly pulledImages?: PulledImages;
  readonly clusterImages?: ClusterImages | undefined;
  /** The engine keeps this list current. It tells the managers where volumes are. */
  readonly volumes?: VolumeList;
  readonly provider?: VolumeProvider;
  readonly confiner?: Confiner | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly measurements?: Measurements;
}

export class DockerEngine implements Engine, LogSource, UsageSource {
  readonly #identity: EngineIdentity;
  readonly #network: NetworkCapability;
  readonly #privilegedTasks: PrivilegedTasks | undefined;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #client: EngineClient;
  readonly #pinger: EnginePinger;
  readonly #creator: ContainerCreator;
  readonly #files: FileMounts;
  readonly #apiSocket: ApiSocket | undefined;
  readonly #volumes: VolumeList | undefined;
  readonly #confiner: Confiner | undefined;
  /** Absent if containers cannot use cluster networks. */
  readonly networks: OverlayNetworks | undefined;
  readonly attached: AttachedContainers | undefined;
  readonly #starts = new Limiter(CONCURRENT_STARTS);
  readonly #inspects = new Limiter(CONCURRENT_INSPECTS);
  readonly #containers: TaskContainers;
  #nextListMs = 0;
  #api: ApiVersion | undefined;
  #description: NodeDescription = {};
  #containerRoot: Owner = { uid: 0, gid: 0 };
  #dataFolders: readonly string[] = [];

  constructor(options: DockerEngineOptions) {
    const logger = options.logger.child({ part: "docker-engine" });
    this.#logger = logger;
    this.#identity = options.identity;
    this.#network = options.network;
    this.#privilegedTasks = options.privilegedTasks;
    this.#clock = options.clock;
    this.#client = new EngineClient(() => options.socketPath, options.clock, options.measurements);
    this.#pinger = new EnginePinger(this.#client, options.socketPath);
    this.#containers = new TaskContainers(this.#client, options.identity);
    this.#files = new FileMounts(options.identity, logger);
    this.#apiSocket = options.apiSocket;
    this.#volumes = options.volumes;
    this.#confiner = options.confiner;
    const { identity, plane } = options;
    const client = this.#client;
    const containers = this.#containers;
    this.#creator = new ContainerCreator({ ...options, client, containers });
    const networks = plane && new OverlayNetworks({ client, identity, plane, logger });
    this.networks = networks;
    this.attached = networks && new AttachedContainers({ client, identity, networks });
  }

  /** The folders with images and containers; empty until the engine has answered. */
  get dataFolders(): readonly string[] {
    return this.#dataFolders;
  }

  get images(): Images {
    return this.#creator.images;
  }

  readonly prober = (task: ProbedTask): Prober => containerProber(this.#client, this.#clock, task);

  ping(signal: AbortSignal): Promise<void> {
    return this.#pinger.ping(signal);
  }

  async describe(signal: AbortSignal): Promise<NodeDescription> {
    await this.#negotiate(signal);
    await this.#volumes?.refresh(signal);
    return this.#description;
  }

  async #negotiate(signal: AbortSignal): Promise<ApiVersion> {
    const api = await this.#client.negotiate(signal);
    const info = await this.#client.request<EngineInfo>({ method: "GET", path: "/info" }, signal);
    const described = describeNetwork(descriptionOf(info, this.#privilegedTasks), this.#network);
    const network = await this.networks?.plane.describe();
    this.#description = { ...described, ...(network && { Network: network }) };
    this.#containerRoot = containerRoot(info);
    this.#dataFolders = dataFolders(info);
    await this.#confiner?.engineDescribed(info);
    this.#api = api;
    return api;
  }

  async prepare(run: TaskRun, signal: AbortSignal): Promise<TaskObservation> {
    const api = this.#api ?? (await this.#negotiate(signal));
    const spec = run.template.template;
    requireApi(spec, api);
    requireOptions(spec, this.#description);
    const { ContainerOptions, Platform = {} } = this.#description;
    const values = taskValues(run, this.#identity, Platform);
    const name = values.Task.Name;
    const labels = taskLabels(run, this.#identity, name);
    const networks = await this.#prepareNetworks(run, signal);
    const sockets = await this.#apiSocket?.replacements(spec.ContainerSpec?.Mounts ?? []);
    const files = await this.#files.prepare(run, values, this.#containerRoot);
    const config = containerConfig({
      spec,
      files,
      ...(sockets && { sockets }),
      hostPorts: run.hostPorts,
      generics: run.generics ?? [],
      hostDevices: ContainerOptions?.Devices ?? [],
      values,
      labels,
      confinement: this.#confiner?.confine(run),
      ...(networks && { network: configuredNetwork(networks, api) }),
    });
    const created = await this.#creator
      .create(run, name, config, signal)
      .catch(async (cause: unknown) => {
        // Unless the engine has refused, the container may exist and need its files.
        const isRefused = !signal.aborted && !(cause instanceof EngineUnavailableError);
        if (isRefused) await this.#files.remove(run.taskId);
        throw cause;
      });
    if (networks !== undefined && created.kind === "created")
      await this.networks?.connect(created.containerId, networks.attachments, api, signal);
    const volumes = localVolumes(spec).map((volume) => fillPlaceholders(volume, values));
    if (tracksAnonymousVolumes(spec.ContainerSpec?.Labels))
      volumes.push(...(await this.#creator.volumesOf(name, signal)));
    await this.#volumes?.include(volumes, signal);
    return created;
  }

  /** @returns undefined for a task without cluster networks */
  async #prepareNetworks(
    { taskId, networkIds = [], template }: TaskRun,
    signal: AbortSignal,
  ): Promise<PreparedNetworks | undefined> {
    if (networkIds.length === 0) return undefined;
    const { DNSConfig } = template.template.ContainerSpec ?? {};
    const { Nameservers = [], Search = [], Options = [] } = DNSConfig ?? {};
    const names = { resolvers: Nameservers, search: Search, options: Options, isMounted: true };
    return await this.networks?.prepare({ taskId, networkIds }, names, signal);
  }

  async start(taskId: TaskId, signal: AbortSignal): Promise<TaskObservation> {
    const containerId = await this.#containers.idOf(taskId, signal);
    if (containerId === undefined) return ABSENT;
    await this.#creator.provider?.beforeStart(taskId, containerId, signal);
    try {
      const container = dockerodeOf(this.#client, signal).getContainer(containerId);
      const start = async (): Promise<void> => {
        await this.#starts.run(() => container.start(), signal);
      };
      const anonymous = this.#volumes?.anonymous;
      await (anonymous === undefined ? start() : anonymous.startAlone(taskId, start, signal));
    } catch (cause) {
      if (isMissing(cause)) return ABSENT;
      if (!(cause instanceof EngineResponseError)) throw cause;
      throw new TaskRefusedError(`starting container failed: ${cause.message}`, { cause });
    }
    const observation = await this.#inspect(taskId, containerId, signal);
    // The start is complete once the task is reachable and can reach others.
    if (observation.kind === "running")
      await this.networks?.plane.waitUntilProgrammed(taskId, observation.pid, signal);
    return observation;
  }

  async observe(taskId: TaskId, signal: AbortSignal): Promise<TaskObservation> {
    const containerId = await this.#containers.idOf(taskId, signal);
    if (containerId !== undefined)
      return confirmExit(this.#client, await this.#inspect(taskId, containerId, signal), signal);
    await this.#files.remove(taskId);
    return ABSENT;
  }

  /** The stop signal is part of the container's configuration. */
  async stop(taskId: TaskId, options: StopOptions, signal: AbortSignal): Promise<TaskObservation> {
    const containerId = await this.#containers.idOf(taskId, signal);
    if (containerId === undefined) return ABSENT;
    await dockerodeOf(this.#client, signal, options.graceMs + STOP_MARGIN_MS)
      .getContainer(containerId)
      .stop({ t: Math.ceil(options.graceMs / SECOND_MS) })
      .catch(undefinedIfMissing);
    return this.#inspect(taskId, containerId, signal);
  }

  release(taskId: TaskId): Promise<void> {
    return this.#files.release(taskId);
  }

  async remove(taskId: TaskId, signal: AbortSignal): Promise<void> {
    const containerId = await this.#containers.idOf(taskId, signal);
    if (containerId !== undefined) await this.#creator.remove(taskId, containerId, signal);
    this.#creator.provider?.forget?.(taskId);
    await this.#files.remove(taskId);
    await this.networks?.plane.removeTask(taskId);
    await this.networks?.pruneIfNeeded(signal);
  }

  /** Includes tasks of which only secrets or configs are left. */
  async list(signal: AbortSignal): Promise<readonly TaskId[]> {
    const taskIds = await this.#containers.tasks(signal);
    await this.networks?.prune(signal);
    return [...new Set([...taskIds, ...(await this.#files.tasks())])];
  }

  async *readLog(
    taskId: TaskId,
    options: LogOptions,
    signal: AbortSignal,
  ): AsyncIterable<LogLines> {
    const containerId = await this.#containers.idOf(taskId, signal);
    if (containerId === undefined) return;
    const engine = { client: this.#client, clock: this.#clock };
    try {
      yield* readContainerLog(engine, containerId, options, signal);
    } catch (cause) {
      if (!isMissing(cause)) throw cause; // removed meanwhile
    }
  }

  async readUsage(
    signal: AbortSignal,
    only?: ReadonlySet<TaskId>,
  ): Promise<ReadonlyMap<TaskId, TaskUsage>> {
    const running = [...(await this.#containers.running(signal))];
    const wanted = running.filter(([taskId]) => only?.has(taskId) !== false);
    return await readContainerUsage(this.#client, new Map(wanted), signal);
  }

  async *events(signal: AbortSignal): AsyncIterable<EngineEvent> {
    // After an engine upgrade the API version may differ, and its configuration after a restart.
    await this.describe(signal);
    this.#creator.logs.engineRestarted();
    this.networks?.plane.reportEngineFirewall(undefined);
    const sinceMs = this.#clock.wallMs();
    const events = containerEvents(this.#client, { identity: this.#identity, sinceMs }, signal);
    this.#nextListMs = this.#clock.nowMs() + LIST_PERIOD_MS;
    yield* withOtherEvents(events, (until) => this.#otherEvents(until), signal);
  }

  /** Resolves when the host's description may have changed, or with the tasks of missed events. */
  async #otherEvents(signal: AbortSignal): Promise<readonly EngineEvent[]> {
    const controller = new AbortController();
    const until = AbortSignal.any([signal, controller.signal]);
    const missed = this.#clock
      .sleep(Math.max(0, this.#nextListMs - this.#clock.nowMs()), until)
      .then(() => this.#missedEvents(until));
    const described = this.networks?.plane.waitForDescriptionChange(until);
    const resync = described?.then(() => [{ kind: "resync" } as const]);
    try {
      return await Promise.race(resync === undefined ? [missed] : [missed, resync]);
    } finally {
      controller.abort();
    }
  }

  async #missedEvents(signal: AbortSignal): Promise<readonly EngineEvent[]> {
    const taskIds = await this.#containers.changedTasks(signal);
    await this.#volumes?.refresh(signal);
    this.#nextListMs = this.#clock.nowMs() + LIST_PERIOD_MS;
    return taskIds.map((taskId) => ({ kind: "task", taskId }));
  }

  async #inspect(
    taskId: TaskId,
    containerId: string,
    signal: AbortSignal,
  ): Promise<TaskObservation> {
    try {
      const inspect = (): Promise<ContainerInspect> =>
        dockerodeOf(this.#client, signal).getContainer(containerId).inspect();
      const container = await this.#inspects.run(inspect, signal);
      const observation = observationOf(container);
      this.#containers.observed(taskId, containerId, observation);
      this.#updateNamespace(taskId, observation);
      this.#confiner?.inspected(taskId, container);
      if (observation.kind !== "exited") return observation;
      await this.#files.empty(taskId, container);
      await this.#volumes?.taskEnded(taskId, container.State.FinishedAt, signal);
      return observation;
    } catch (cause) {
      if (!isMissing(cause)) throw cause;
      this.#containers.forget(taskId);
      await this.#files.remove(taskId);
      return ABSENT;
    }
  }

  /** A container restarted outside the cluster has a new namespace, which must be programmed again. */
  #updateNamespace(taskId: TaskId, observation: TaskObservation): void {
    const plane = this.networks?.plane;
    if (plane === undefined) return;
    if (observation.kind === "exited") plane.taskEnded(taskId);
    if (observation.kind !== "running") return;
    void plane.waitUntilProgrammed(taskId, observation.pid, NEVER).catch((cause: unknown) => {
      this.#logger.warn({ taskId, error: cause }, "cannot program the task's network namespace");
    });
  }
}

const NEVER = new AbortController().signal;
