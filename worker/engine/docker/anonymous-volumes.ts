/**
 * The anonymous volumes that outlast their tasks on this host. They are found through the containers,
 * also through those of earlier releases. The engine cannot label an existing volume, so a file
 * remembers whose they are once the containers are gone. If the file is lost, those volumes stay.
 */
import type { ContainerInfo } from "dockerode";

import { Limiter } from "../../../shared/async/limiter.js";
import type { Mount } from "../../../shared/docker-api/mount.js";
import type { AnonymousVolume } from "../../../shared/docker-api/node-spec.js";
import { readReplaceableJson, replaceFile } from "../../../shared/durable-file.js";
import { dockerodeOf } from "../../../shared/engine/dockerode-modem.js";
import { type EngineClient, EngineResponseError } from "../../../shared/engine/engine-client.js";
import { EngineUnavailableError } from "../../../shared/errors/engine-errors.js";
import type { TaskId } from "../../../shared/model/ids.js";
import { canonicalText } from "../../../shared/model/stable-hash.js";
import {
  compareUse,
  isGeneratedVolumeName,
  isSamePath,
  tracksAnonymousVolumes,
} from "../../../shared/model/volumes/anonymous-volumes.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import {
  followUses,
  INHERITED_LABEL,
  runningTimeMs,
  surplusCopies,
  type VolumeUse,
  withContent,
  withInherited,
} from "../core/anonymous-volumes.js";
import type { EngineIdentity } from "../engine.js";
import type { ContainerConfig } from "./container-config.js";
import { ownLabels, slotOf, taskOf } from "./container-labels.js";
import { readContent } from "./volume-content.js";
import type { EngineVolume } from "./volume-ids.js";

/** The node's description must fit into a command, and users choose the paths. */
const REPORT_BYTES_MAX = 256 * 1_024;

interface AnonymousVolumesOptions {
  readonly client: EngineClient;
  readonly identity: EngineIdentity;
  /** The file with the known volumes. */
  readonly path: string;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The fields of `HostConfig` that put something at a path. */
interface HostMounts {
  readonly Mounts?: readonly Mount[] | null;
  readonly Binds?: readonly string[];
  readonly Tmpfs?: Readonly<Record<string, string>>;
}

export class AnonymousVolumes {
  readonly #options: AnonymousVolumesOptions;
  readonly #refreshes = new Limiter(1);
  /** The tracked volumes; undefined before the first refresh. */
  #known: readonly AnonymousVolume[] | undefined;
  /**
   * The uses of volumes, by the id and the state of the container. So each container is inspected
   * once in each state.
   */
  #usesOfContainers = new Map<string, readonly VolumeUse[]>();
  /** The volumes whose containers are being started. */
  readonly #starting = new Set<string>();

  constructor(options: AnonymousVolumesOptions) {
    this.#options = options;
  }

  /**
   * The volumes for the node's description. If they exceed the limit, the volumes without a
   * container are left out first, beginning with the oldest.
   */
  get reported(): AnonymousVolume[] {
    const known = this.#known ?? [];
    const unused = this.#unused(known).sort(compareUse).reverse();
    const used = known.filter((volume) => !unused.includes(volume));
    const reported: AnonymousVolume[] = [];
    let bytes = 0;
    for (const volume of [...used, ...unused]) {
      bytes += Buffer.byteLength(JSON.stringify(volume));
      if (bytes <= REPORT_BYTES_MAX) reported.push(volume);
    }
    return reported;
  }

  /**
   * Reads the containers again, and removes the unused volumes that are empty or surplus.
   * @throws EngineUnavailableError
   */
  refresh(signal: AbortSignal): Promise<void> {
    return this.#refreshes.run(() => this.#refresh(signal), signal);
  }

  /** Whether the task's container has anonymous volumes that must outlast it. */
  async areMountedBy(taskId: TaskId, signal: AbortSignal): Promise<boolean> {
    if (this.#known === undefined) await this.refresh(signal);
    const isRecorded = this.#known?.some(({ Tasks }) => Tasks.includes(taskId)) === true;
    return isRecorded || this.#namesOf(taskId).length > 0;
  }

  /**
   * @param names the volumes that the task takes over. Those of other hosts are left out.
   * @throws EngineResponseError the image is missing
   */
  async mountIn(
    config: ContainerConfig,
    names: readonly string[],
    signal: AbortSignal,
  ): Promise<ContainerConfig> {
    if (names.length === 0) return config;
    await this.refresh(signal);
    const inherited = (this.#known ?? []).filter(({ Name }) => names.includes(Name));
    const image = dockerodeOf(this.#options.client, signal).getImage(config["Image"] as string);
    const inspect: { Config?: { Volumes?: object | null } | null } = await image.inspect();
    const host = config["HostConfig"] as HostMounts;
    const paths = Object.keys(inspect.Config?.Volumes ?? {}).filter(
      (path) => !isCovered(path, host),
    );
    const mounts = withInherited(host.Mounts ?? [], inherited, paths);
    return { ...config, HostConfig: { ...host, Mounts: mounts } };
  }

  /**
   * Runs `start` unless another task has one of the task's volumes. The managers do not wait for a
   * predecessor whose node they took for lost, or which is slow to stop.
   * @throws EngineUnavailableError so that the start is tried again
   */
  async startAlone(taskId: TaskId, start: () => Promise<void>, signal: AbortSignal): Promise<void> {
    if (!(await this.areMountedBy(taskId, signal))) return start();
    const names = this.#namesOf(taskId);
    if (names.some((name) => this.#starting.has(name))) throw inUseError();
    for (const name of names) this.#starting.add(name);
    try {
      await this.refresh(signal);
      const others = this.#uses.filter((use) => use.taskId !== taskId && use.isRunning);
      if (others.some(({ Name }) => names.includes(Name))) throw inUseError();
      await start();
    } finally {
      for (const name of names) this.#starting.delete(name);
    }
  }

  get #uses(): VolumeUse[] {
    return [...this.#usesOfContainers.values()].flat();
  }

  #namesOf(taskId: TaskId): string[] {
    return this.#uses
      .filter((use) => use.taskId === taskId && !use.isNamed)
      .map(({ Name }) => Name);
  }

  #unused(volumes: readonly AnonymousVolume[]): AnonymousVolume[] {
    const used = new Set(this.#uses.map(({ Name }) => Name));
    return volumes.filter(({ Name }) => !used.has(Name));
  }

  async #refresh(signal: AbortSignal): Promise<void> {
    const { logger, path } = this.#options;
    const readFile = async (): Promise<AnonymousVolume[]> =>
      (await readReplaceableJson<AnonymousVolume[]>(path, logger)) ?? [];
    const before = this.#known ?? (await readFile());
    await this.#readContainers(signal);
    const followed = await this.#withContents(followUses(before, this.#uses), before, signal);
    const gone = await this.#clean(this.#unused(followed), signal);
    this.#known = followed.filter((volume) => !gone.includes(volume));
    if (canonicalText(this.#known) === canonicalText(before)) return;
    if (this.reported.length < this.#known.length)
      logger.warn(
        { count: this.#known.length },
        "too many anonymous volumes: the managers only know some",
      );
    // A full disk must not keep containers from being removed.
    await replaceFile(path, JSON.stringify(this.#known), "durable").catch((error: unknown) =>
      logger.warn({ path, error }, "cannot record the anonymous volumes"),
    );
  }

  /** Looks at the volumes of containers, until a task has written to them. */
  async #withContents(
    volumes: readonly AnonymousVolume[],
    before: readonly AnonymousVolume[],
    signal: AbortSignal,
  ): Promise<AnonymousVolume[]> {
    const { client, clock } = this.#options;
    const result: AnonymousVolume[] = [];
    let existing: Map<string, EngineVolume> | undefined;
    for (const volume of volumes) {
      const uses = this.#uses.filter(({ Name }) => Name === volume.Name);
      if (uses.length === 0 || volume.Untouched === false) {
        result.push(volume);
        continue;
      }
      existing ??= await existingVolumes(client, signal);
      const found = existing.get(volume.Name);
      const content = found && (await readContent(found));
      const isNew = !before.some(({ Name }) => Name === volume.Name);
      const hasStarted = !isNew || uses.some(({ startedAtMs }) => startedAtMs !== undefined);
      const ranForMs = runningTimeMs(uses, clock.wallMs());
      result.push(withContent(volume, content, hasStarted ? ranForMs : "never"));
    }
    return result;
  }

  async #readContainers(signal: AbortSignal): Promise<void> {
    const { client, identity } = this.#options;
    const filters = { label: ownLabels(identity) };
    const containers = await dockerodeOf(client, signal).listContainers({ all: true, filters });
    const uses = new Map<string, readonly VolumeUse[]>();
    for (const container of containers) {
      const key = `${container.Id} ${container.State}`;
      uses.set(key, this.#usesOfContainers.get(key) ?? (await this.#usesOf(container, signal)));
    }
    this.#usesOfContainers = uses;
  }

  async #usesOf(
    { Id, Labels, Mounts, State }: ContainerInfo,
    signal: AbortSignal,
  ): Promise<VolumeUse[]> {
    const { client, identity, logger } = this.#options;
    const taskId = taskOf(Labels, identity);
    if (taskId === undefined || !tracksAnonymousVolumes(Labels)) return [];
    const volumes = Mounts.filter(({ Name = "" }) => isGeneratedVolumeName(Name));
    if (volumes.length === 0) return [];
    const inspect = await dockerodeOf(client, signal)
      .getContainer(Id)
      .inspect()
      .catch((error: unknown) => {
        if (!(error instanceof EngineResponseError)) throw error;
        // One container that is gone or damaged must not keep the host from describing itself.
        logger.debug({ taskId, error }, "cannot inspect a container with anonymous volumes");
        return undefined;
      });
    if (inspect === undefined) return [];
    const named = ((inspect.HostConfig as HostMounts).Mounts ?? [])
      .filter(({ VolumeOptions }) => VolumeOptions?.Labels?.[INHERITED_LABEL] === undefined)
      .map(({ Source }) => Source);
    return volumes.map(({ Destination, Name = "" }) => ({
      Name,
      ...slotOf(Labels),
      Target: Destination,
      CreatedAt: inspect.Created,
      UsedAt: State === "exited" ? inspect.State.FinishedAt : inspect.Created,
      taskId,
      isRunning: State === "running" || State === "paused",
      isNamed: named.includes(Name),
      ...(State !== "created" && { startedAtMs: Date.parse(inspect.State.StartedAt) }),
    }));
  }

  /** @returns the volumes that no longer exist */
  async #clean(
    unused: readonly AnonymousVolume[],
    signal: AbortSignal,
  ): Promise<AnonymousVolume[]> {
    if (unused.length === 0) return [];
    const existing = await existingVolumes(this.#options.client, signal);
    const gone: AnonymousVolume[] = [];
    const empty: AnonymousVolume[] = [];
    const filled: AnonymousVolume[] = [];
    for (const volume of unused) {
      const found = existing.get(volume.Name);
      if (found === undefined) gone.push(volume);
      else if ((await readContent(found))?.isEmpty === true) empty.push(volume);
      else filled.push(volume);
    }
    for (const volume of [...empty, ...surplusCopies(filled)]) {
      if (await this.#remove(volume, signal)) gone.push(volume);
    }
    return gone;
  }

  /** @returns false if the engine refuses, as it does while a user's container has the volume */
  async #remove({ Name, Slot, Target }: AnonymousVolume, signal: AbortSignal): Promise<boolean> {
    const { client, logger } = this.#options;
    const fields = { volume: Name, slot: Slot, path: Target };
    try {
      await dockerodeOf(client, signal).getVolume(Name).remove();
    } catch (error) {
      if (!(error instanceof EngineResponseError)) throw error;
      logger.debug({ ...fields, error }, "cannot remove an anonymous volume");
      return false;
    }
    logger.info(fields, "removed an empty or surplus anonymous volume");
    return true;
  }
}

/** Whether one of the engine's older notations mounts something at the path. */
function isCovered(path: string, { Binds = [], Tmpfs = {} }: HostMounts): boolean {
  const targets = [...Object.keys(Tmpfs), ...Binds.map((bind) => bind.split(":")[1] ?? "")];
  return targets.some((target) => isSamePath(target, path));
}

async function existingVolumes(
  client: EngineClient,
  signal: AbortSignal,
): Promise<Map<string, EngineVolume>> {
  const docker = dockerodeOf(client, signal);
  const listed: { Volumes?: EngineVolume[] | null } = await docker.listVolumes();
  return new Map(listed.Volumes?.map((volume) => [volume.Name, volume]));
}

function inUseError(): EngineUnavailableError {
  return new EngineUnavailableError("another task still uses an anonymous volume of this task");
}
