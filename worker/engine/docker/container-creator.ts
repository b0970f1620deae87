/** Creates and removes the containers of tasks, and pulls their images. */
import { Limiter } from "../../../shared/async/limiter.js";
import { dockerodeOf } from "../../../shared/engine/dockerode-modem.js";
import type { EngineClient, EngineResponseError } from "../../../shared/engine/engine-client.js";
import { isConflict, isMissing } from "../../../shared/engine/response-status.js";
import { EngineUnavailableError, TaskRefusedError } from "../../../shared/errors/engine-errors.js";
import type { TaskId } from "../../../shared/model/ids.js";
import { engineImageName } from "../../../shared/model/image-name.js";
import { imageRequestOf } from "../../../shared/model/image-request.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { PulledImages } from "../../disk/pulled-images.js";
import type { ClusterImages } from "../../images/cluster-images.js";
import type { TaskObservation } from "../core/observation.js";
import type { EngineIdentity, TaskRun } from "../engine.js";
import { checkShares } from "./check-shares.js";
import type { ContainerConfig } from "./container-config.js";
import { taskOf } from "./container-labels.js";
import { type ContainerInspect, observationOf } from "./container-state.js";
import { ImagePuller } from "./image-puller.js";
import { LogLimits } from "./log-limits.js";
import type { TaskContainers } from "./task-containers.js";
import type { VolumeList } from "./volume-list.js";
import type { VolumeProvider } from "./volume-provider.js";

/**
 * This limit is separate from the limit of starts, so that the first containers start while the
 * last are created.
 */
const CONCURRENT_CREATES = 4;

export class ContainerCreator {
  readonly #client: EngineClient;
  readonly #containers: TaskContainers;
  readonly #identity: EngineIdentity;
  readonly images: ImagePuller;
  readonly #pulledImages: PulledImages | undefined;
  readonly #volumes: VolumeList | undefined;
  readonly provider: VolumeProvider | undefined;
  readonly logs: LogLimits;
  readonly #creates = new Limiter(CONCURRENT_CREATES);

  constructor(options: {
    readonly client: EngineClient;
    readonly containers: TaskContainers;
    readonly identity: EngineIdentity;
    readonly pulledImages?: PulledImages | undefined;
    readonly clusterImages?: ClusterImages | undefined;
    readonly volumes?: VolumeList | undefined;
    readonly provider?: VolumeProvider | undefined;
    readonly logger: Logger;
  }) {
    this.#client = options.client;
    this.#containers = options.containers;
    this.#identity = options.identity;
    this.#pulledImages = options.pulledImages;
    this.#volumes = options.volumes;
    this.provider = options.provider;
    this.logs = new LogLimits(options.client);
    this.images = new ImagePuller(
      options.client,
      options.logger,
      (image, signal) => this.#recordPull(image, signal),
      options.clusterImages,
    );
  }

  /** Creates the container, pulling the image if it is missing. */
  async create(
    run: TaskRun,
    name: string,
    config: ContainerConfig,
    signal: AbortSignal,
  ): Promise<TaskObservation> {
    await checkShares(dockerodeOf(this.#client, signal), config);
    const request = { ...imageRequestOf(run.template), auths: run.registryAuths ?? [] };
    const failure = await this.images.refresh(request, signal);
    await this.#pulledImages?.used(request.image);
    try {
      return await this.#createOnce(run, name, config, signal);
    } catch (cause) {
      if (!isMissingImage(cause)) throw cause;
      // A second attempt would only repeat a refused login.
      if (failure !== undefined) throw failure;
    }
    await this.images.pull(request, signal);
    return this.#createOnce(run, name, config, signal);
  }

  /** Unlike the spec, the container also has the volumes of its image. */
  async volumesOf(container: string, signal: AbortSignal): Promise<string[]> {
    const { Mounts } = await dockerodeOf(this.#client, signal).getContainer(container).inspect();
    return Mounts.map(({ Name }) => Name).filter((name) => name !== undefined);
  }

  /** Anonymous volumes are removed with the container, as in Swarm, unless this host tracks them. */
  async remove(taskId: TaskId, containerId: string, signal: AbortSignal): Promise<void> {
    const keepsVolumes = (await this.#volumes?.anonymous?.areMountedBy(taskId, signal)) === true;
    // The list is refreshed first, because only the container knows until when the volumes were
    // used.
    if (keepsVolumes) await this.#volumes?.refresh(signal);
    try {
      await dockerodeOf(this.#client, signal)
        .getContainer(containerId)
        .remove({ force: true, v: !keepsVolumes });
    } catch (cause) {
      if (isConflict(cause)) {
        // Another removal is in progress; the retry finds out whether it succeeded.
        throw new EngineUnavailableError(cause.message, { cause });
      }
      if (!isMissing(cause)) throw cause;
    }
    this.#containers.forget(taskId);
    if (keepsVolumes) await this.#volumes?.refresh(signal);
  }

  async #createOnce(
    { inheritedVolumes = [], taskId, template }: TaskRun,
    name: string,
    given: ContainerConfig,
    signal: AbortSignal,
  ): Promise<TaskObservation> {
    const provided =
      (await this.provider?.beforeCreate({ taskId, template }, given, signal)) ?? given;
    const config =
      (await this.#volumes?.anonymous?.mountIn(provided, inheritedVolumes, signal)) ?? provided;
    try {
      const create = (): Promise<string> => this.#createBounded(name, config, signal);
      const containerId = await this.#creates.run(create, signal);
      const created = { kind: "created", containerId } as const;
      this.#containers.observed(taskId, containerId, created);
      return created;
    } catch (cause) {
      if (isConflict(cause)) return this.#adopt(taskId, name, cause, signal);
      throw cause;
    }
  }

  /** @returns the id of a container whose log does not fill the disk */
  async #createBounded(
    name: string,
    config: ContainerConfig,
    signal: AbortSignal,
  ): Promise<string> {
    const docker = dockerodeOf(this.#client, signal);
    const sent = this.logs.withLimits(config);
    const container = await docker.createContainer({ ...sent, name });
    if (!(await this.logs.lacksLimits(container.id, sent, signal))) return container.id;
    await container.remove({ force: true, v: true });
    return (await docker.createContainer({ ...this.logs.withLimits(config), name })).id;
  }

  async #recordPull(image: string, signal: AbortSignal): Promise<void> {
    if (this.#pulledImages === undefined) return;
    const inspect = await dockerodeOf(this.#client, signal)
      .getImage(engineImageName(image))
      .inspect();
    // oxlint-disable-next-line typescript/no-unnecessary-condition -- engines send null for none
    await this.#pulledImages.pulled(image, inspect.RepoDigests ?? []);
  }

  /**
   * The name is in use: by a container created before this daemon was killed, or by a foreign one.
   */
  async #adopt(
    taskId: TaskId,
    name: string,
    conflict: EngineResponseError,
    signal: AbortSignal,
  ): Promise<TaskObservation> {
    const inspect: ContainerInspect = await dockerodeOf(this.#client, signal)
      .getContainer(name)
      .inspect();
    if (taskOf(inspect.Config?.Labels, this.#identity) !== taskId) {
      throw new TaskRefusedError(conflict.message, { cause: conflict });
    }
    const observation = observationOf(inspect);
    this.#containers.observed(taskId, inspect.Id, observation);
    return observation;
  }
}

/** `POST /containers/create` answers 404 only for a missing image, or one of another platform. */
function isMissingImage(cause: unknown): boolean {
  return (
    isMissing(cause) &&
    /no such image|does not (match|provide) the specified platform/i.test(cause.message)
  );
}
