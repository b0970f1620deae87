/** Gives tasks their pooled volumes. */
import type { Mount } from "../../../shared/docker-api/mount.js";
import { dockerodeOf } from "../../../shared/engine/dockerode-modem.js";
import { undefinedIfMissing } from "../../../shared/engine/response-status.js";
import { AlreadyExistsError, ClusterError } from "../../../shared/errors/cluster-error.js";
import { EngineUnavailableError, TaskRefusedError } from "../../../shared/errors/engine-errors.js";
import type { TaskTemplate } from "../../../shared/model/assignment.js";
import type { TaskId } from "../../../shared/model/ids.js";
import { standbyPolicyOf } from "../../../shared/model/standby/standby-policy.js";
import { VOLUME_COPY_LABEL } from "../../../shared/model/volumes/local-volumes.js";
import type { Logger } from "../../../shared/ports/logger.js";
import { freezerGroup } from "../../engine/core/freezer-group.js";
import { pooledPlace } from "../../engine/core/pooled-options.js";
import type { ContainerConfig } from "../../engine/docker/container-config.js";
import type { ProvidedTask, VolumeProvider } from "../../engine/docker/volume-provider.js";
import type { VolumeEngine } from "../volume-engine.js";
import type { PoolMount } from "./pool-mount.js";
import type { NewCopy, PooledCopies } from "./pooled-copies.js";

interface HostConfig {
  readonly Mounts?: readonly Mount[];
  readonly CgroupParent?: string;
}

interface TaskVolumesOptions {
  readonly engine: VolumeEngine;
  readonly mount: PoolMount;
  readonly copies: PooledCopies;
  readonly unavailableReason: () => string | undefined;
  readonly logger: Logger;
}

export class TaskVolumes implements VolumeProvider {
  readonly #options: TaskVolumesOptions;

  constructor(options: TaskVolumesOptions) {
    this.#options = options;
  }

  async beforeCreate(
    { template }: ProvidedTask,
    config: ContainerConfig,
    signal: AbortSignal,
  ): Promise<ContainerConfig> {
    const host = (config["HostConfig"] ?? {}) as HostConfig;
    const mounts = (host.Mounts ?? []).filter(({ Type }) => Type === "volume");
    for (const copy of withStandby(template, mounts))
      await this.#createIfMissing(copy, String(config["Image"]), signal);
    // The engine mounts a volume already to copy the image's files into it.
    const names = mounts.map(({ Source = "" }) => Source);
    if (!(await refusing(this.attachFor(names, signal))) || host.CgroupParent === undefined)
      return config;
    const CgroupParent = freezerGroup(host.CgroupParent, template.serviceId);
    return { ...config, HostConfig: { ...host, CgroupParent } };
  }

  async beforeStart(_taskId: TaskId, containerId: string, signal: AbortSignal): Promise<void> {
    const { engine, mount } = this.#options;
    if (mount.attached !== undefined || !mount.exists) return;
    const container = dockerodeOf(engine.client, signal).getContainer(containerId);
    const { Mounts = [] } = (await container.inspect().catch(undefinedIfMissing)) ?? {};
    const names = Mounts.map(({ Name = "" }) => Name);
    await refusing(this.attachFor(names, signal));
  }

  /** Attaches the pool if one of these volumes is in it. @returns whether one is */
  async attachFor(names: readonly string[], signal: AbortSignal): Promise<boolean> {
    const { copies, engine, mount } = this.#options;
    if (!mount.exists) return false;
    for (const name of names.filter((one) => one !== "")) {
      if (pooledPlace((await engine.inspect(name, signal))?.Options) === undefined) continue;
      await mount.useExisting((pool) => copies.syncUnfinished(pool), signal);
      return true;
    }
    return false;
  }

  async #createIfMissing(copy: NewCopy, image: string, signal: AbortSignal): Promise<void> {
    const { copies, engine, logger, unavailableReason } = this.#options;
    if (unavailableReason() !== undefined) return;
    if ((await engine.inspect(copy.name, signal)) !== undefined) return;
    // A task whose image cannot be pulled must leave no volume, which would tie its slot to this host.
    await dockerodeOf(engine.client, signal).getImage(image).inspect();
    try {
      await copies.create(copy, signal);
    } catch (error) {
      if (error instanceof AlreadyExistsError) return;
      if (!(error instanceof ClusterError) || error instanceof EngineUnavailableError) throw error;
      signal.throwIfAborted();
      // The managers convert a plain volume once the host has a pool.
      logger.warn({ error, volume: copy.name }, "failed to create a volume in the pool");
    }
  }
}

/** @param mounts the container's volumes, in the order of the template and without placeholders */
function withStandby(
  { serviceLabels, template }: TaskTemplate,
  mounts: readonly Mount[],
): NewCopy[] {
  const written = (template.ContainerSpec?.Mounts ?? []).filter(({ Type }) => Type === "volume");
  const copies: NewCopy[] = [];
  for (const [index, { Source = "" }] of written.entries()) {
    const { Source: name = "", VolumeOptions: options } = mounts[index] ?? {};
    const labels = options?.Labels ?? {};
    const id = labels[VOLUME_COPY_LABEL];
    const hasOwnDevice = Object.keys(options?.DriverConfig?.Options ?? {}).length > 0;
    if (id !== undefined && !hasOwnDevice && standbyPolicyOf(serviceLabels, Source) !== undefined)
      copies.push({ name, id, labels });
  }
  return copies;
}

async function refusing<T>(attaching: Promise<T>): Promise<T> {
  try {
    return await attaching;
  } catch (cause) {
    if (!(cause instanceof ClusterError) || cause instanceof EngineUnavailableError) throw cause;
    throw new TaskRefusedError(`the pool of a volume is not available: ${cause.message}`, {
      cause,
    });
  }
}
