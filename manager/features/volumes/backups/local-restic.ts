/** Runs restic in a helper container of this host's engine. A host that restores a cluster is in none yet. */
import { once } from "node:events";
import { connect, type Socket } from "node:net";

import type { MountSettings } from "dockerode";

import type { EngineProgress } from "../../../../shared/docker-api/engine-bodies.js";
import { type EngineClient, EngineResponseError } from "../../../../shared/engine/engine-client.js";
import { jsonLines } from "../../../../shared/engine/engine-messages.js";
import { HelperContainer } from "../../../../shared/engine/helper-container.js";
import { FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import { throwFailure } from "../../../../shared/images/engine-transfer.js";
import type { NodeId } from "../../../../shared/model/ids.js";
import { engineImageName } from "../../../../shared/model/image-name.js";
import type { Clock } from "../../../../shared/ports/clock.js";
import type { Logger } from "../../../../shared/ports/logger.js";
import { repositoryMounts } from "./core/helper-templates.js";
import type { Repository } from "./repository.js";
import { Restic } from "./restic.js";

/** If `skepd` is killed, the engine removes the container after the default limit of a restore. */
const LIFE_SECONDS = 12 * 3_600;
const NEVER = new AbortController().signal;

export interface LocalResticOptions {
  readonly engine: EngineClient;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class LocalRestic implements AsyncDisposable {
  readonly #options: LocalResticOptions;
  readonly #repository: Repository;
  #container: HelperContainer | undefined;

  constructor(options: LocalResticOptions, repository: Repository) {
    this.#options = options;
    this.#repository = repository;
  }

  /**
   * The first call starts the container.
   * @param nodeKey the password with which restic opens the repository; default: the user's
   */
  async open(nodeKey = this.#repository.password): Promise<Restic> {
    const { clock, engine } = this.#options;
    const { socketPath: path } = engine;
    if (path === undefined)
      throw new FailedPreconditionError("restic runs in Docker, which skepd does not use here");
    const open = async (): Promise<Socket> => {
      const socket = connect({ path, allowHalfOpen: true });
      await once(socket, "connect");
      return socket;
    };
    const isNew = this.#container === undefined;
    const container = this.#container ?? (await this.#start());
    const restic = new Restic(
      { tunnels: { open }, clock, signal: NEVER, onStep: () => undefined },
      {
        // Every tunnel leads to this host's engine, so the node does not matter.
        container: { nodeId: "" as NodeId, containerId: container.id },
        repository: { ...this.#repository, nodeKey },
        temporaryFiles: "disk",
        mayHaveLock: false,
        isOpen: false,
      },
    );
    if (isNew) await restic.writeCredentials();
    return restic;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    try {
      await this.#container?.remove();
    } catch (error) {
      this.#options.logger.warn({ error }, "cannot remove the container of restic");
    }
  }

  async #start(): Promise<HelperContainer> {
    const { settings } = this.#repository;
    const image = engineImageName(settings.image);
    const Mounts = repositoryMounts(settings) as MountSettings[];
    const config = {
      Image: image,
      Entrypoint: ["sleep", String(LIFE_SECONDS)],
      User: "0",
      Healthcheck: { Test: ["NONE"] },
      HostConfig: { AutoRemove: true, NetworkMode: "host", Mounts },
    };
    const provideImage = (): Promise<void> => this.#pull(image);
    const container = await HelperContainer.create(
      this.#options.engine,
      { config, provideImage },
      NEVER,
    );
    this.#container = container;
    await container.start(NEVER);
    return container;
  }

  async #pull(image: string): Promise<void> {
    const { engine } = this.#options;
    try {
      const pull = { method: "POST", path: "/images/create", query: { fromImage: image } };
      for await (const line of jsonLines(await engine.bytes(pull, NEVER)))
        throwFailure(line as EngineProgress);
    } catch (cause) {
      if (!(cause instanceof EngineResponseError)) throw cause;
      throw new FailedPreconditionError(
        `cannot pull ${image}: ${cause.message}; give this host's Docker an image with restic, and name it with --image`,
        { cause },
      );
    }
  }
}
