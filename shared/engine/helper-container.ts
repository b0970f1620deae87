/**
 * A container that `skepd` runs on its own engine for its own purposes. It is no task, so it needs neither a
 * manager nor a cluster. docs/design/helpers.md says when work gets a helper service instead.
 */
import type { Duplex } from "node:stream";

import type { ContainerCreateOptions } from "dockerode";

import { dockerodeOf } from "./dockerode-modem.js";
import { type EngineClient, EngineResponseError } from "./engine-client.js";
import { isConflict, isMissing, undefinedIfMissing } from "./response-status.js";

export interface HelperContainerSpec {
  readonly config: ContainerCreateOptions;
  /** Pulls or creates the image. It is called only if the engine lacks the image. */
  readonly provideImage: () => Promise<void>;
}

/** The creator must call `remove`, also after a failure. */
export class HelperContainer {
  readonly id: string;
  readonly #client: EngineClient;

  private constructor(client: EngineClient, id: string) {
    this.#client = client;
    this.id = id;
  }

  /** The container is not started, because the engine can read and write its mounts without that. */
  static async create(
    client: EngineClient,
    { config, provideImage }: HelperContainerSpec,
    signal: AbortSignal,
  ): Promise<HelperContainer> {
    const create = async (): Promise<HelperContainer> => {
      const { id } = await dockerodeOf(client, signal).createContainer(config);
      return new HelperContainer(client, id);
    };
    try {
      return await create();
    } catch (error) {
      if (!isMissing(error)) throw error;
      await provideImage();
      return await create();
    }
  }

  /** Connects to the standard streams. A caller that needs all of the output attaches before `start`. */
  attach(signal: AbortSignal): Promise<Duplex> {
    const client = this.#client;
    const path = `/containers/${this.id}/attach?stream=1&stdin=1&stdout=1&stderr=1`;
    const headers = { host: "docker", connection: "Upgrade", upgrade: "tcp" };
    return new Promise((resolve, reject) => {
      client
        .open({ method: "POST", path, headers, signal })
        .on("upgrade", (_response, socket) => resolve(socket.on("error", () => undefined)))
        .on("response", (response) => {
          response.destroy();
          const message = "the engine did not attach to a helper container";
          reject(new EngineResponseError(message, response.statusCode ?? 500));
        })
        .on("error", (cause) =>
          reject(signal.aborted ? (signal.reason as Error) : client.unreachableError(cause)),
        )
        .end();
    });
  }

  async start(signal: AbortSignal): Promise<void> {
    await this.#client.request({ method: "POST", path: `/containers/${this.id}/start` }, signal);
  }

  /** Waits until the container has ended. @returns its exit status */
  async wait(signal: AbortSignal): Promise<number> {
    const container = dockerodeOf(this.#client, signal).getContainer(this.id);
    const { StatusCode } = (await container.wait()) as { StatusCode: number };
    return StatusCode;
  }

  remove(): Promise<void> {
    return removeContainer(this.#client, this.id, { anonymousVolumes: "remove" });
  }
}

/**
 * Kills and removes a container. It resolves when the container is gone, also if a removal had begun already.
 * It cannot be cancelled, because the engine would complete the removal anyway.
 */
export async function removeContainer(
  client: EngineClient,
  id: string,
  { anonymousVolumes }: { readonly anonymousVolumes: "keep" | "remove" },
): Promise<void> {
  const container = dockerodeOf(client, new AbortController().signal).getContainer(id);
  try {
    await container
      .remove({ force: true, v: anonymousVolumes === "remove" })
      .catch(undefinedIfMissing);
  } catch (error) {
    if (!isConflict(error)) throw error;
    await container.wait({ condition: "removed" }).catch(undefinedIfMissing);
  }
}
