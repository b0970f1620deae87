/** The engine's volumes, the containers that have them, and the helper containers through which Skep reaches them. */
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";

import type { ContainerCreateOptions, MountSettings } from "dockerode";

import { dockerodeOf } from "../../shared/engine/dockerode-modem.js";
import type { EngineClient } from "../../shared/engine/engine-client.js";
import { HelperContainer, removeContainer } from "../../shared/engine/helper-container.js";
import { isConflict, undefinedIfMissing } from "../../shared/engine/response-status.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import type { NodeId } from "../../shared/model/ids.js";
import { tracksAnonymousVolumes } from "../../shared/model/volumes/anonymous-volumes.js";
import type { Confiner } from "../engine/docker/confiner.js";
import type { EngineVolume } from "../engine/docker/volume-ids.js";

/** An image without files, created where it is missing: it needs no registry. */
const EMPTY_IMAGE = "skep/empty:1";
const EMPTY_TAR = "\0".repeat(1_024);
/** Label of helpers, with the id of the node whose agent created them. */
export const HELPER_LABEL = "skep.volume.node";
/** Label of the pool's helper, which outlasts the orders. */
export const POOL_HELPER_LABEL = "skep.volume.pool";

export interface EngineContainer {
  readonly Id: string;
  readonly Names: readonly string[];
  readonly State: string;
  readonly Labels?: Readonly<Record<string, string>> | null;
}

/** Changes are not cancelled, because the engine would complete them after the next order has begun. */
export function uncancelled(): AbortSignal {
  return new AbortController().signal;
}

/** Saves the log of a task's container before the container is removed. */
export type KeepLog = (labels: EngineContainer["Labels"]) => Promise<void>;

interface VolumeEngineOptions {
  readonly confiner?: Pick<Confiner, "cgroupParent"> | undefined;
  readonly keepLog?: KeepLog | undefined;
  /** Called with the volumes of a helper before it is created. */
  readonly beforeMount?: (names: readonly string[], signal: AbortSignal) => Promise<unknown>;
}

export class VolumeEngine {
  readonly client: EngineClient;
  readonly #nodeId: NodeId;
  readonly #options: VolumeEngineOptions;

  constructor(client: EngineClient, nodeId: NodeId, options: VolumeEngineOptions = {}) {
    this.client = client;
    this.#nodeId = nodeId;
    this.#options = options;
  }

  inspect(name: string, signal: AbortSignal): Promise<EngineVolume | undefined> {
    const volume = dockerodeOf(this.client, signal).getVolume(encodeURIComponent(name));
    return volume.inspect().catch(undefinedIfMissing);
  }

  /** @returns the volume that has the name, which is unchanged if it existed */
  createVolume({
    Labels,
    Name,
    Options,
  }: Pick<EngineVolume, "Labels" | "Name" | "Options">): Promise<EngineVolume> {
    const body = { Name, Labels, DriverOpts: Options };
    return this.client.request({ method: "POST", path: "/volumes/create", body }, uncancelled());
  }

  /**
   * The engine does not sync the options of a volume. A power cut before this call can leave their file empty.
   * The engine then starts only after `deploy/debian/remove-unfinished-volumes` has removed the volume.
   */
  syncVolume({ Mountpoint }: EngineVolume): Promise<void> {
    const folder = dirname(Mountpoint);
    return syncPaths([join(folder, "opts.json"), folder, dirname(folder)]);
  }

  /** @throws FailedPreconditionError a container has it */
  async removeVolume(name: string): Promise<void> {
    const volume = dockerodeOf(this.client, uncancelled()).getVolume(encodeURIComponent(name));
    try {
      await volume.remove().catch(undefinedIfMissing);
    } catch (error) {
      if (!isConflict(error)) throw error;
      throw new FailedPreconditionError(error.message, { cause: error });
    }
  }

  containersWith(name: string, signal: AbortSignal): Promise<readonly EngineContainer[]> {
    return this.#containers({ volume: [name] }, signal);
  }

  /** The helpers of orders. */
  async helpers(signal: AbortSignal): Promise<readonly EngineContainer[]> {
    const all = await this.#containers({ label: [`${HELPER_LABEL}=${this.#nodeId}`] }, signal);
    return all.filter(({ Labels }) => Labels?.[POOL_HELPER_LABEL] === undefined);
  }

  /** The container has no files of its own and no network. Its label lets the next `skepd` remove it. */
  async createHelper(
    options: ContainerCreateOptions,
    signal: AbortSignal,
  ): Promise<HelperContainer> {
    const volumes = (options.HostConfig?.Mounts ?? []).filter(({ Type }) => Type === "volume");
    await this.#options.beforeMount?.(
      volumes.map(({ Source }) => Source),
      signal,
    );
    const config = {
      ...options,
      Image: EMPTY_IMAGE,
      Labels: { ...options.Labels, [HELPER_LABEL]: this.#nodeId },
      HostConfig: {
        ...options.HostConfig,
        NetworkMode: "none",
        CgroupParent: this.#options.confiner?.cgroupParent,
      },
    };
    const provideImage = (): Promise<void> => this.#createImage(signal);
    return await HelperContainer.create(this.client, { config, provideImage }, signal);
  }

  /**
   * Resolves when the container is gone, also if its removal had begun already.
   * @param labels of a task's container, whose anonymous volumes may have to outlast it
   */
  async removeContainer(id: string, labels?: EngineContainer["Labels"]): Promise<void> {
    await this.#options.keepLog?.(labels);
    const anonymousVolumes = tracksAnonymousVolumes(labels ?? {}) ? "keep" : "remove";
    await removeContainer(this.client, id, { anonymousVolumes });
  }

  #containers(
    filters: Readonly<Record<string, readonly string[]>>,
    signal: AbortSignal,
  ): Promise<readonly EngineContainer[]> {
    return dockerodeOf(this.client, signal).listContainers({
      all: true,
      filters: JSON.stringify(filters),
    });
  }

  async #createImage(signal: AbortSignal): Promise<void> {
    const [repo = "", tag = ""] = EMPTY_IMAGE.split(":");
    const query = { fromSrc: "-", repo, tag };
    const request = { method: "POST", path: "/images/create", query, body: EMPTY_TAR };
    await this.client.request(request, signal);
  }
}

/** Syncs all file systems if a path is missing: it has just been removed, or `skepd` cannot see the engine's folder. */
async function syncPaths(paths: readonly string[]): Promise<void> {
  const run = promisify(execFile);
  try {
    await run("sync", paths);
  } catch (error) {
    if (paths.every(existsSync)) throw error;
    await run("sync");
  }
}

/** The engine creates a missing volume, with these labels. */
export function volumeMount(
  Source: string,
  Target: string,
  access: "read" | "write",
  Labels: Readonly<Record<string, string>> = {},
): MountSettings {
  const VolumeOptions = { NoCopy: true, Labels };
  return {
    Type: "volume",
    Source,
    Target,
    ReadOnly: access === "read",
    VolumeOptions,
  } as MountSettings;
}

export function inUseError(
  volume: string,
  { Id, Names }: Pick<EngineContainer, "Id" | "Names">,
): FailedPreconditionError {
  const container = Names[0]?.replace(/^\//, "") ?? Id;
  return new FailedPreconditionError(`volume ${volume} is in use by container ${container}`);
}
