/**
 * The volumes whose content exists on this host only, as the managers get to know them. They place
 * tasks by this list, so it is complete before a new task's status is reported.
 */
import { readFile } from "node:fs/promises";

import { Limiter } from "../../../shared/async/limiter.js";
import { compareText } from "../../../shared/core/compare-text.js";
import type { ReportedVolumes, VolumeDetail } from "../../../shared/docker-api/node-spec.js";
import { dockerodeOf } from "../../../shared/engine/dockerode-modem.js";
import type { EngineClient } from "../../../shared/engine/engine-client.js";
import type { TaskId } from "../../../shared/model/ids.js";
import { canonicalText } from "../../../shared/model/stable-hash.js";
import {
  compareUse,
  isGeneratedVolumeName,
} from "../../../shared/model/volumes/anonymous-volumes.js";
import {
  isLocalVolume,
  VOLUME_COPY_LABEL,
  VOLUME_RESTORED_LABEL,
  VOLUME_SLOT_LABEL,
} from "../../../shared/model/volumes/local-volumes.js";
import type { Logger } from "../../../shared/ports/logger.js";
import { networkMounts } from "../core/network-mounts.js";
import { pooledPlace } from "../core/pooled-options.js";
import type { AnonymousVolumes } from "./anonymous-volumes.js";
import {
  type EngineVolume,
  type LocalCopy,
  RENAMED_LABEL,
  unfinishedRenames,
  withIds,
} from "./volume-ids.js";

/** Label of the containers through which volumes are written, with the name of the volume. */
export const UNFINISHED_VOLUME_LABEL = "skep.volume.unfinished";

/** The number is limited because the cluster's state holds each volume's name, id and labels. */
const VOLUMES_MAX = 1_000;
/** Operators choose labels, and a node whose description does not fit into a command cannot register. */
const LABEL_BYTES_MAX = { ofVolume: 16 * 1_024, ofNode: 384 * 1_024 };

export class VolumeList {
  /** If this is absent, anonymous volumes are removed with their containers. */
  readonly anonymous: AnonymousVolumes | undefined;
  readonly #client: EngineClient;
  readonly #onChange: () => void;
  readonly #logger: Logger;
  /** An earlier answer of the engine must not replace a later one. */
  readonly #refreshes = new Limiter(1);
  #reported: ReportedVolumes | undefined;

  constructor(options: {
    readonly client: EngineClient;
    readonly anonymous?: AnonymousVolumes;
    readonly onChange: () => void;
    readonly logger: Logger;
  }) {
    this.anonymous = options.anonymous;
    this.#client = options.client;
    this.#onChange = options.onChange;
    this.#logger = options.logger;
  }

  /** Undefined until the engine has answered. */
  get reported(): ReportedVolumes | undefined {
    return this.#reported;
  }

  /** @throws EngineUnavailableError */
  refresh(signal: AbortSignal): Promise<void> {
    return this.#refreshes.run(() => this.#refresh(signal), signal);
  }

  async #refresh(signal: AbortSignal): Promise<void> {
    const [mounts, copies, writers] = await Promise.all([
      this.#readNetworkMounts(),
      localCopies(this.#client, signal),
      dockerodeOf(this.#client, signal).listContainers({ all: true, filters: UNFINISHED }),
      this.anonymous?.refresh(signal),
    ]);
    const unfinished = new Set([
      ...writers.map(({ Labels }) => Labels[UNFINISHED_VOLUME_LABEL]),
      ...unfinishedRenames(copies).map(({ to }) => to.Name),
    ]);
    const anonymous = this.anonymous?.reported ?? [];
    const found = {
      ...reportedVolumes(copies.filter(({ Name }) => !unfinished.has(Name))),
      ...(anonymous.length > 0 && { AnonymousVolumes: anonymous }),
      ...(Object.keys(mounts).length > 0 && { NetworkMounts: mounts }),
    };
    if (canonicalText(found) === canonicalText(this.#reported)) return;
    if (Object.keys(found.Volumes).length === VOLUMES_MAX)
      this.#logger.warn({ limit: VOLUMES_MAX }, "too many volumes: the managers only know some");
    this.#reported = found;
    this.#onChange();
  }

  /** The directories themselves are never touched, because a lost file server would block the call. */
  async #readNetworkMounts(): Promise<Record<string, string>> {
    try {
      return networkMounts(await readFile("/proc/self/mountinfo", "utf8"));
    } catch (error) {
      this.#logger.debug({ error }, "cannot read the mounts of the host");
      return {};
    }
  }

  /**
   * Call this after a task was created with these volumes.
   * @throws EngineUnavailableError
   */
  async include(names: readonly string[], signal: AbortSignal): Promise<void> {
    // A known name may be a new copy, if the volume was removed by hand.
    if (names.length > 0) await this.refresh(signal);
  }

  /**
   * Call this before the end of a task is reported. The managers may then start its successor on another
   * host, so they must not take a volume for untouched that the task has written to since the last look.
   * @throws EngineUnavailableError
   */
  async taskEnded(taskId: TaskId, endedAt: string, signal: AbortSignal): Promise<void> {
    const isOutdated = (): boolean =>
      (this.#reported?.AnonymousVolumes ?? []).some(
        (volume) =>
          volume.Tasks.includes(taskId) &&
          volume.Untouched !== false &&
          compareUse(volume, { UsedAt: endedAt }) < 0,
      );
    if (!isOutdated()) return;
    // Tasks that end together need only one look.
    await this.#refreshes.run(async () => {
      if (isOutdated()) await this.#refresh(signal);
    }, signal);
  }
}

const UNFINISHED = JSON.stringify({ label: [UNFINISHED_VOLUME_LABEL] });

/** The named volumes whose content is on this host, including unfinished ones. */
export async function localCopies(client: EngineClient, signal: AbortSignal): Promise<LocalCopy[]> {
  const listed: { Volumes?: EngineVolume[] | null } = await dockerodeOf(
    client,
    signal,
  ).listVolumes();
  const local = listed.Volumes?.map(withoutPoolOptions).filter(
    ({ Driver, Name, Options }) =>
      isLocalVolume({ Name: Driver, ...(Options && { Options }) }) && !isGeneratedVolumeName(Name),
  );
  return await withIds(local ?? []);
}

function withoutPoolOptions(volume: EngineVolume): Omit<LocalCopy, "id"> {
  const pooled = pooledPlace(volume.Options);
  return pooled === undefined ? volume : { ...volume, Options: null, pooled };
}

/** The labels that another copy of the volume has as well. */
export function contentLabels({ Labels }: EngineVolume): Record<string, string> {
  const { [VOLUME_COPY_LABEL]: _id, [RENAMED_LABEL]: _renamed, ...labels } = Labels ?? {};
  return labels;
}

/** The volumes of tasks come first: they matter most if there are too many. */
function reportedVolumes(local: readonly LocalCopy[]): ReportedVolumes {
  const slotOf = ({ Labels }: LocalCopy): string => Labels?.[VOLUME_SLOT_LABEL] ?? "";
  const byName = local.toSorted((a, b) => compareText(a.Name, b.Name));
  const ofTasks = byName.filter((copy) => slotOf(copy) !== "");
  const others = byName.filter((copy) => slotOf(copy) === "");
  const included = [...ofTasks, ...others].slice(0, VOLUMES_MAX);
  const volumes = Object.fromEntries(included.map((copy) => [copy.Name, slotOf(copy)]));
  const reported = local.filter(({ Name }) => Object.hasOwn(volumes, Name));
  const restoredAt = new Map<string, string>();
  for (const { Name, Labels } of reported) {
    const time = Labels?.[VOLUME_RESTORED_LABEL];
    if (time !== undefined) restoredAt.set(Name, time);
  }
  return {
    Volumes: volumes,
    VolumeDetails: detailsOf(reported),
    ...(restoredAt.size > 0 && { RestoredVolumes: Object.fromEntries(restoredAt) }),
  };
}

/** The largest sets of labels are left out if they exceed the limits. */
function detailsOf(copies: readonly LocalCopy[]): Record<string, VolumeDetail> {
  const sized = copies
    .map((copy) => ({ ...copy, bytes: Buffer.byteLength(JSON.stringify(copy.Labels ?? {})) }))
    .sort((a, b) => a.bytes - b.bytes || compareText(a.Name, b.Name));
  const details = new Map<string, VolumeDetail>();
  let totalBytes = 0;
  for (const { bytes, id, Labels, Name, Options, pooled } of sized) {
    const { [RENAMED_LABEL]: _renamed, ...labels } = Labels ?? {};
    totalBytes += bytes;
    const fits = bytes <= LABEL_BYTES_MAX.ofVolume && totalBytes <= LABEL_BYTES_MAX.ofNode;
    details.set(Name, {
      ID: id,
      ...(fits && { Labels: labels }),
      Options: Options ?? {},
      ...(pooled && { Pooled: true }),
    });
  }
  return Object.fromEntries(details);
}
