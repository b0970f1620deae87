/**
 * Pulls the images of tasks, with their registry credentials. An image with a digest is immutable and pulled only if it is missing.
 * An image with a tag is pulled once per service revision, so that all tasks of a revision run the
 * same image; if the registry is unavailable, the local image is used.
 */
import { abortable } from "../../../shared/async/signals.js";
import type { EngineProgress } from "../../../shared/docker-api/engine-bodies.js";
import { dockerodeOf } from "../../../shared/engine/dockerode-modem.js";
import {
  type EngineClient,
  EngineResponseError,
  EngineTimeoutError,
} from "../../../shared/engine/engine-client.js";
import { jsonLines } from "../../../shared/engine/engine-messages.js";
import { ImageUnavailableError } from "../../../shared/errors/engine-errors.js";
import { pullStored, throwFailure } from "../../../shared/images/engine-transfer.js";
import { engineImageName } from "../../../shared/model/image-name.js";
import type { ImageRequest } from "../../../shared/model/image-request.js";
import { registryOfImage } from "../../../shared/model/registry-host.js";
import { parseStoreReference, STORE_HOST } from "../../../shared/model/stored-image.js";
import type { Logger } from "../../../shared/ports/logger.js";
import { encodeRegistryAuth } from "../../../shared/registry-auth-header.js";
import type { ClusterImages } from "../../images/cluster-images.js";
import type { Images } from "../engine.js";

/** Timeout for the registry's first response. */
const REGISTRY_TIMEOUT_MS = 15_000;
/**
 * Number of pulled revisions to remember; a forgotten one costs another request to the registry.
 */
const MAX_REMEMBERED_PULLS = 1000;

interface Pull {
  readonly done: Promise<void>;
  readonly controller: AbortController;
  waiters: number;
}

export class ImagePuller implements Images {
  readonly #client: EngineClient;
  readonly #logger: Logger;
  readonly #onPulled: (image: string, signal: AbortSignal) => Promise<void>;
  readonly #cluster: Pick<ClusterImages, "source"> | undefined;
  readonly #pulled = new Set<string>();
  readonly #pulls = new Map<string, Pull>();

  constructor(
    client: EngineClient,
    logger: Logger,
    onPulled: (image: string, signal: AbortSignal) => Promise<void> = () => Promise.resolve(),
    cluster?: Pick<ClusterImages, "source">,
  ) {
    this.#cluster = cluster;
    this.#client = client;
    this.#logger = logger;
    this.#onPulled = onPulled;
  }

  /**
   * Called before a container is created.
   * @returns the error of a failed pull: the engine decides whether a local image can be used.
   */
  async refresh(
    request: ImageRequest,
    signal: AbortSignal,
  ): Promise<ImageUnavailableError | undefined> {
    const { pull } = request;
    if (pull === "never")
      return new ImageUnavailableError(`${request.image} (its pull policy is never)`);
    if (pull === "missing" || isPinned(request.image)) return undefined;
    if (pull !== "always" && this.#pulled.has(keyOf(request))) return undefined;
    if (this.#pulled.has(refusalKeyOf(request))) return undefined;
    try {
      await this.pull(request, signal);
      return undefined;
    } catch (cause) {
      if (!(cause instanceof ImageUnavailableError)) throw cause;
      // With a new login the registry may give a newer image.
      this.#remember(isLoginRefusal(cause.cause) ? refusalKeyOf(request) : keyOf(request));
      const { image } = request;
      this.#logger.info(
        { image, reason: cause.message },
        "cannot pull image, trying the local one",
      );
      return cause;
    }
  }

  markPulled(request: ImageRequest): void {
    this.#remember(keyOf(request));
  }

  async prefetch(request: ImageRequest, signal: AbortSignal): Promise<void> {
    const { image, pull } = request;
    try {
      const isPresent =
        pull === "missing" || isPinned(image)
          ? await this.#exists(image, signal)
          : this.#pulled.has(keyOf(request));
      if (!isPresent) await this.pull(request, signal);
    } catch (error) {
      if (!signal.aborted) this.#logger.info({ image, error }, "cannot pull an image in advance");
    }
  }

  /** Called after the engine has reported a missing image. @throws ImageUnavailableError */
  async pull(request: ImageRequest, signal: AbortSignal): Promise<void> {
    const key = keyOf(request);
    const pull = this.#pulls.get(key) ?? this.#start(request);
    pull.waiters++;
    try {
      await abortable(pull.done, signal);
    } finally {
      pull.waiters--;
      // No task needs the image any more: stop filling the disk.
      if (pull.waiters === 0) pull.controller.abort(signal.reason);
    }
  }

  async #exists(image: string, signal: AbortSignal): Promise<boolean> {
    try {
      await dockerodeOf(this.#client, signal).getImage(engineImageName(image)).inspect();
      return true;
    } catch (cause) {
      if (cause instanceof EngineResponseError) return false;
      throw cause;
    }
  }

  #start(request: ImageRequest): Pull {
    const controller = new AbortController();
    const done = this.#pull(request, controller.signal).finally(() => {
      this.#pulls.delete(keyOf(request));
    });
    done.catch(() => undefined); // each waiter receives the error
    const pull = { done, controller, waiters: 0 };
    this.#pulls.set(keyOf(request), pull);
    return pull;
  }

  async #pull(request: ImageRequest, signal: AbortSignal): Promise<void> {
    const { image, auths = [] } = request;
    this.#logger.info({ image }, "pulling image");
    const { digest, repository = "" } = parseStoreReference(image) ?? {};
    const serve = digest && this.#cluster?.source(digest);
    try {
      if (serve)
        await pullStored(
          { engine: this.#client, serve, signal },
          { digest, repository, platform: request.platform },
        );
      else await this.#pullWithAny(auths, request, signal);
    } catch (cause) {
      signal.throwIfAborted();
      const refused = cause instanceof EngineResponseError || cause instanceof EngineTimeoutError;
      if (!refused) throw cause;
      throw new ImageUnavailableError(`${image} (${describeFailure(image, cause)})`, { cause });
    }
    await this.#onPulled(image, signal);
    this.#remember(keyOf(request));
  }

  /**
   * Tries the credentials in turn, and none at the end: an expired login must not prevent the pull
   * of a public image. If all are refused, the refusal of the first and newest credential is
   * thrown.
   */
  async #pullWithAny(
    [auth, ...others]: readonly string[],
    request: ImageRequest,
    signal: AbortSignal,
  ): Promise<void> {
    try {
      await this.#pullWith(auth, request, signal);
    } catch (cause) {
      if (auth === undefined || !isLoginRefusal(cause)) throw cause;
      try {
        await this.#pullWithAny(others, request, signal);
      } catch (later) {
        throw isLoginRefusal(later) ? cause : later;
      }
    }
  }

  async #pullWith(
    auth: string | undefined,
    { image, platform }: ImageRequest,
    signal: AbortSignal,
  ): Promise<void> {
    const login = auth === undefined ? {} : { key: encodeRegistryAuth(auth) };
    const docker = dockerodeOf(this.#client, signal, REGISTRY_TIMEOUT_MS);
    const progress = await docker.createImage(login, { ...pullQuery(image), platform });
    for await (const line of jsonLines(progress)) throwFailure(line as EngineProgress);
  }

  #remember(key: string): void {
    this.#pulled.add(key);
    for (const oldest of this.#pulled) {
      if (this.#pulled.size <= MAX_REMEMBERED_PULLS) return;
      this.#pulled.delete(oldest);
    }
  }
}

/** Whether the image is named by digest or by image id. */
function isPinned(image: string): boolean {
  return image.includes("@sha256:") || /^(sha256:)?[0-9a-f]{64}$/.test(image);
}

function keyOf({ image, revision }: ImageRequest): string {
  return `${revision} ${image}`;
}

/**
 * What registries answer without a valid login, in the words of the engines. Some deny the existence
 * of private images.
 */
const LOGIN_REFUSED =
  /unauthorized|failed to authorize|(?<!permission )denied|forbidden|basic auth|authentication required/i;

function isLoginRefusal(cause: unknown): cause is EngineResponseError {
  return cause instanceof EngineResponseError && LOGIN_REFUSED.test(cause.message);
}

function describeFailure(image: string, cause: Error): string {
  const registry = registryOfImage(image);
  if (registry === STORE_HOST) return cause.message;
  const hint = `; if it needs a login: skep registry login ${registry}`;
  return `registry ${registry}: ${cause.message}${isLoginRefusal(cause) ? hint : ""}`;
}

function refusalKeyOf(request: ImageRequest): string {
  return `${keyOf(request)} refused ${(request.auths ?? []).join(" ")}`;
}

/** As in Docker, `name:tag@digest` is pulled by digest. */
function pullQuery(image: string): { fromImage: string; tag: string } {
  const [named = "", digest] = image.split("@");
  const colon = named.lastIndexOf(":");
  const tagged = colon > named.lastIndexOf("/");
  const fromImage = tagged ? named.slice(0, colon) : named;
  return { fromImage, tag: digest ?? (tagged ? named.slice(colon + 1) : "latest") };
}
