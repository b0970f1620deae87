/**
 * Prepares the volumes that take the place of a project's directories and files. Settings are written just before
 * the start, because the task that this one replaces still runs while its container is created.
 */
import { createHash } from "node:crypto";
import { lstat, readFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";

import { Limiter } from "../../../shared/async/limiter.js";
import type { Mount } from "../../../shared/docker-api/mount.js";
import { dockerodeOf } from "../../../shared/engine/dockerode-modem.js";
import { EngineResponseError } from "../../../shared/engine/engine-client.js";
import { TaskRefusedError } from "../../../shared/errors/engine-errors.js";
import { containerOptions } from "../../../shared/model/container-options.js";
import { SUBPATH_API_MINOR } from "../../../shared/model/engine-features.js";
import type { TaskId } from "../../../shared/model/ids.js";
import { isOneOff } from "../../../shared/model/one-off.js";
import { isFileMount, VOLUME_FILE } from "../../../shared/model/volumes/file-volumes.js";
import type { Logger } from "../../../shared/ports/logger.js";
import { programPath } from "../../../shared/program-path.js";
import type { ContainerConfig } from "../../engine/docker/container-config.js";
import type { ProvidedTask, VolumeProvider } from "../../engine/docker/volume-provider.js";
import { directoryMount } from "../host-paths.js";
import { runScript } from "../host-script.js";
import { type VolumeEngine, volumeMount } from "../volume-engine.js";
import { KEPT, MERGE_PATHS, mergeArguments, type Setting } from "./core/merge-arguments.js";
import {
  boundFile,
  planMounts,
  type PreparedVolume,
  type ShippedSetting,
} from "./core/plan-mounts.js";

interface HostConfig {
  readonly Mounts?: readonly Mount[];
  readonly Binds?: readonly string[];
}

const SCRIPT = "worker/volumes/mounts/merge-settings.sh";

interface PreparedTask {
  readonly volumes: readonly PreparedVolume[];
  /** A one-off task may come from files that are not deployed, so it must not change what the services see. */
  readonly isOneOff: boolean;
}

interface ProjectMountsOptions {
  /** The provider of pooled volumes, which comes first. */
  readonly pool: VolumeProvider;
  readonly engine: VolumeEngine;
  readonly logger: Logger;
}

export class ProjectMounts implements VolumeProvider {
  readonly #options: ProjectMountsOptions;
  /** After a restart of `skepd`, the agent prepares a task again before it starts it. */
  readonly #prepared = new Map<TaskId, PreparedTask>();
  /** The tasks that share a volume start together. */
  readonly #merges = new Limiter(1);

  constructor(options: ProjectMountsOptions) {
    this.#options = options;
  }

  async beforeCreate(
    task: ProvidedTask,
    given: ContainerConfig,
    signal: AbortSignal,
  ): Promise<ContainerConfig> {
    const config = await this.#options.pool.beforeCreate(task, given, signal);
    const host = (config["HostConfig"] ?? {}) as HostConfig;
    const { ContainerSpec: container = {} } = task.template.template;
    const files = [...(container.Configs ?? []), ...(container.Secrets ?? [])];
    const { mounts, volumes } = planMounts(
      host.Mounts ?? [],
      containerOptions(container).settings ?? [],
      files.map(({ File }) => File?.Name ?? ""),
    );
    if (volumes.length === 0) return config;
    this.#prepared.set(task.taskId, { volumes, isOneOff: isOneOff(container) });
    const planned = { ...host, Mounts: mounts };
    const image = String(config["Image"]);
    return { ...config, HostConfig: await this.#withBoundFiles(planned, image, signal) };
  }

  async beforeStart(taskId: TaskId, containerId: string, signal: AbortSignal): Promise<void> {
    await this.#options.pool.beforeStart(taskId, containerId, signal);
    const task = this.#prepared.get(taskId);
    if (task === undefined) return;
    for (const volume of task.volumes)
      await this.#merges.run(() => this.#merge(volume, task, signal), signal);
  }

  forget(taskId: TaskId): void {
    this.#prepared.delete(taskId);
  }

  async #withBoundFiles(host: HostConfig, image: string, signal: AbortSignal): Promise<HostConfig> {
    const { engine } = this.#options;
    const { Binds = [], Mounts = [] } = host;
    const files = Mounts.filter(isFileMount);
    if (files.length === 0) return host;
    if ((await engine.client.negotiate(signal)).minor >= SUBPATH_API_MINOR) return host;
    // A task whose image cannot be pulled must leave no volume, which would tie its slot to this host.
    await dockerodeOf(engine.client, signal).getImage(image).inspect();
    const mounts = Mounts.filter((mount) => !isFileMount(mount));
    const binds = [...Binds];
    for (const [index, file] of files.entries()) {
      const { Source: Name = "", VolumeOptions: { Labels = {} } = {} } = file;
      const { Mountpoint } =
        (await engine.inspect(Name, signal)) ??
        (await engine.createVolume({ Name, Labels, Options: {} }));
      // The engine follows the bind also for a copy from a container that has not started.
      const stats = await lstat(join(Mountpoint, VOLUME_FILE)).catch(() => undefined);
      if (stats?.isSymbolicLink() === true)
        throw new TaskRefusedError(`the file of volume ${Name} is a symbolic link`);
      const { bind, mount } = boundFile(file, Mountpoint, index);
      mounts.push(mount);
      binds.push(bind);
    }
    return { ...host, Mounts: mounts, Binds: binds };
  }

  /** @throws TaskRefusedError */
  async #merge(
    { name, settings, shape }: PreparedVolume,
    task: PreparedTask,
    signal: AbortSignal,
  ): Promise<void> {
    const { engine, logger } = this.#options;
    const [first] = settings;
    const Mounts = [volumeMount(name, MERGE_PATHS.volume, "write")];
    if (first !== undefined)
      Mounts.push(directoryMount(dirname(first.hostPath), MERGE_PATHS.shipped));
    const onLine = (line: string): void => {
      if (!line.startsWith(KEPT)) return;
      const fields = { volume: name, path: line.slice(KEPT.length) };
      logger.warn(fields, "a task has changed a setting, so its new version does not arrive");
    };
    const refusal = (reason: string): TaskRefusedError =>
      new TaskRefusedError(`cannot prepare volume ${name}: ${reason}`);
    const wanted = task.isOneOff ? "unchanged" : await Promise.all(settings.map(withDigest));
    const script = {
      text: await readFile(programPath(SCRIPT), "utf8"),
      args: mergeArguments(shape, wanted),
    };
    const { errors, status } = await runScript(
      engine,
      { ...script, access: { Mounts }, onLine },
      signal,
    ).catch((error: unknown) => {
      throw error instanceof EngineResponseError ? refusal(error.message) : error;
    });
    if (status !== 0) throw refusal(errors.trim().split("\n")[0] || `exit status ${status}`);
  }
}

async function withDigest({ hostPath, isKept, path }: ShippedSetting): Promise<Setting> {
  const data = await readFile(hostPath).catch((cause: unknown) => {
    throw new TaskRefusedError(`cannot read the setting ${path}: ${(cause as Error).message}`);
  });
  const sha256 = createHash("sha256").update(data).digest("hex");
  return { path, source: basename(hostPath), sha256, isKept };
}
