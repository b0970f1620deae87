/**
 * Reads, creates and removes volumes of the host's Docker engine. Archives pass through
 * containers that mount them and never start, so they need no access to the engine's folders.
 *
 * A volume that is being written has such a container with a label. Until that is removed, the
 * managers do not know the volume, and what an interruption leaves is removed at the next start.
 */
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { promisify } from "node:util";

import { abortable } from "../../shared/async/signals.js";
import { dockerodeOf } from "../../shared/engine/dockerode-modem.js";
import { EngineResponseError } from "../../shared/engine/engine-client.js";
import {
  AlreadyExistsError,
  FailedPreconditionError,
  NotFoundError,
} from "../../shared/errors/cluster-error.js";
import { newId, type TaskId } from "../../shared/model/ids.js";
import type { Labels } from "../../shared/model/settings/setting.js";
import { isFileVolumeName } from "../../shared/model/volumes/file-volumes.js";
import {
  VOLUME_COPY_LABEL,
  VOLUME_RESTORED_LABEL,
  VOLUME_SLOT_LABEL,
} from "../../shared/model/volumes/local-volumes.js";
import type { Random } from "../../shared/ports/random.js";
import type { NewVolume, VolumeCopy } from "../../shared/rpc/volumes-rpc.js";
import {
  checkedArchive,
  VOLUME_ARCHIVE_TYPE,
  VOLUME_FOLDER,
} from "../../shared/tar/volume-archive.js";
import { pooledPlace } from "../engine/core/pooled-options.js";
import { taskOf } from "../engine/docker/container-labels.js";
import {
  contentLabels,
  UNFINISHED_VOLUME_LABEL,
  type VolumeList,
} from "../engine/docker/volume-list.js";
import type { EngineIdentity } from "../engine/engine.js";
import type { Copier } from "./copier.js";
import type { DiskGuard } from "./disk-guard/disk-guard.js";
import { checkUnwritten, findPath } from "./host-paths.js";
import { OrderQueue } from "./order-queue.js";
import type { HostPool } from "./pool/host-pool.js";
import {
  type EngineContainer,
  HELPER_LABEL,
  inUseError,
  type VolumeEngine,
  volumeMount,
} from "./volume-engine.js";

const NEVER_STARTED = ["never started"];
const FOLDER = `/${VOLUME_FOLDER}`;

export interface VolumeContentOptions {
  readonly engine: VolumeEngine;
  readonly copier: Copier;
  readonly guard: Pick<DiskGuard, "whileRoom">;
  readonly pool: Pick<HostPool, "copies">;
  readonly random: Random;
  readonly identity: Omit<EngineIdentity, "hostname">;
  readonly list: VolumeList;
  /** Whether the managers have ended the task, so that its container will never start. */
  readonly isShutDown: (taskId: TaskId) => boolean;
}

export class VolumeContent {
  readonly #options: VolumeContentOptions;
  readonly #engine: VolumeEngine;
  readonly #queue = new OrderQueue();

  constructor(options: VolumeContentOptions) {
    this.#options = options;
    this.#engine = options.engine;
  }

  /**
   * The content as a tar archive.
   * @param use `unused`: refuse if a container uses the volume
   * @throws NotFoundError, FailedPreconditionError, EngineUnavailableError, EngineResponseError
   */
  async *read(
    name: string,
    use: "any" | "unused",
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array, void> {
    if (!(await this.#exists(name, signal))) throw new NotFoundError("volume", name);
    if (use === "unused") await this.#idleContainers(name, signal);
    const HostConfig = { Mounts: [volumeMount(name, FOLDER, "read")] };
    const helper = await this.#engine.createHelper({ Cmd: NEVER_STARTED, HostConfig }, signal);
    try {
      const source = dockerodeOf(this.#engine.client, signal).getContainer(helper.id);
      yield* (await source.getArchive({ path: FOLDER })) as AsyncIterable<Buffer>;
    } finally {
      await helper.remove();
    }
  }

  /**
   * Creates a volume with this content, or none if it fails.
   * @throws AlreadyExistsError, what `content` throws, and as `read`
   */
  async write(
    volume: NewVolume,
    content: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<void> {
    const links = isFileVolumeName(volume.name) ? "refuse" : "allow";
    await this.#create(volume, {}, signal, async (container) => {
      // With the whole trailer, newer engines answer and hang up before the request has ended.
      const upload = (until: AbortSignal): Promise<void> =>
        this.#upload(container, checkedArchive(content, "cut", links), until);
      await this.#options.guard.whileRoom("the restore", upload, signal);
      await this.#sync(volume.name, signal);
    });
  }

  /** Creates a volume with the content and the user's labels of an unused one. @throws as `write` */
  async copy(
    { from, replacesOriginal, ...volume }: VolumeCopy,
    signal: AbortSignal,
  ): Promise<void> {
    const copy = async (until: AbortSignal): Promise<void> => {
      const original = await this.#engine.inspect(from, until);
      if (original === undefined) throw new NotFoundError("volume", from);
      if (replacesOriginal === true && Object.keys(original.Options ?? {}).length > 0)
        throw irreplaceableError(from);
      await this.#idleContainers(from, until);
      const {
        [VOLUME_SLOT_LABEL]: _slot,
        [VOLUME_RESTORED_LABEL]: _time,
        ...labels
      } = contentLabels(original);
      await this.#create(volume, labels, until, () =>
        this.#options.copier.run({ from, to: volume.name, pass: "last" }, until),
      );
    };
    await this.#queue.run([from, volume.name], copy, signal);
  }

  /** @throws NotFoundError if the host lacks the path */
  findPath(path: string, signal: AbortSignal): Promise<void> {
    return findPath(this.#engine, path, signal);
  }

  /** Creates a volume with the content of a directory of the host. @throws as `write` */
  async import(volume: NewVolume, path: string, signal: AbortSignal): Promise<void> {
    await this.findPath(path, signal);
    const before = await checkUnwritten(this.#engine, path, undefined, signal);
    await this.#create(volume, {}, signal, async () => {
      await this.#options.copier.import(path, volume.name, signal);
      await checkUnwritten(this.#engine, path, before, signal);
    });
  }

  /** This also removes the containers of ended tasks that have the volume. @throws as `read` */
  async remove(name: string, signal: AbortSignal): Promise<void> {
    const remove = async (until: AbortSignal): Promise<void> => {
      const volume = await this.#engine.inspect(name, until);
      if (volume === undefined) throw new NotFoundError("volume", name);
      for (const { Id, Labels } of await this.#idleContainers(name, until))
        await this.#engine.removeContainer(Id, Labels);
      const place = pooledPlace(volume.Options);
      if (place === undefined) await this.#engine.removeVolume(name);
      else await this.#options.pool.copies.remove(name, place, until);
    };
    await this.#queue.run([name], remove, signal);
    await this.#options.list.refresh(signal);
  }

  /** Removes what a former process of this agent has left. @throws EngineUnavailableError */
  async removeLeftovers(signal: AbortSignal): Promise<void> {
    const unfinished = new Map<string, string>();
    for (const helper of await this.#engine.helpers(signal)) {
      const name = helper.Labels?.[UNFINISHED_VOLUME_LABEL];
      if (name === undefined) await this.#engine.removeContainer(helper.Id);
      else unfinished.set(helper.Id, name);
    }
    // These come last, because rsync's container may have had the volume too.
    for (const [container, name] of unfinished) await this.#removeUnfinished(container, name);
    await this.#options.copier.removeLeftovers();
  }

  async #create(
    { labels: given, name, restoredAt, slot }: NewVolume,
    inherited: Labels,
    signal: AbortSignal,
    fill: (container: string) => Promise<void>,
  ): Promise<void> {
    if (await this.#exists(name, signal)) throw new AlreadyExistsError("volume", name);
    const labels = {
      ...inherited,
      ...given,
      [VOLUME_COPY_LABEL]: newId(this.#options.random),
      ...(slot !== "" && { [VOLUME_SLOT_LABEL]: slot }),
      ...(restoredAt !== "" && { [VOLUME_RESTORED_LABEL]: restoredAt }),
    };
    const config = {
      Cmd: NEVER_STARTED,
      Labels: { [UNFINISHED_VOLUME_LABEL]: name },
      HostConfig: { Mounts: [volumeMount(name, FOLDER, "write", labels)] },
    };
    const helper = await this.#engine.createHelper(config, signal);
    try {
      await fill(helper.id);
    } catch (error) {
      await this.#removeUnfinished(helper.id, name);
      throw error;
    }
    await helper.remove();
    await this.#options.list.refresh(signal);
  }

  /**
   * The engine does not sync what it unpacks, and the original may be removed next. Where `skepd` cannot
   * see the engine's folder, all file systems are synced.
   */
  async #sync(name: string, signal: AbortSignal): Promise<void> {
    const { Mountpoint = "" } = (await this.#engine.inspect(name, signal)) ?? {};
    const run = promisify(execFile);
    await run("sync", existsSync(Mountpoint) ? ["-f", Mountpoint] : [], { signal });
  }

  async #exists(name: string, signal: AbortSignal): Promise<boolean> {
    return (await this.#engine.inspect(name, signal)) !== undefined;
  }

  /**
   * The containers with the volume, which are ended tasks and helpers that only read.
   * @throws FailedPreconditionError another container has it
   */
  async #idleContainers(name: string, signal: AbortSignal): Promise<readonly EngineContainer[]> {
    const { identity, isShutDown } = this.#options;
    const containers = await this.#engine.containersWith(name, signal);
    const isIdle = ({ Labels: labels, State }: EngineContainer): boolean => {
      if (labels?.[HELPER_LABEL] !== undefined)
        return State !== "running" && labels[UNFINISHED_VOLUME_LABEL] === undefined;
      const taskId = taskOf(labels, identity);
      if (taskId === undefined) return false;
      return (
        ["exited", "dead", "removing"].includes(State) ||
        (State === "created" && isShutDown(taskId))
      );
    };
    const user = containers.find((container) => !isIdle(container));
    if (user !== undefined) throw inUseError(name, user);
    return containers;
  }

  /** The engine may answer before the end of the content, with the reason of a failure. */
  async #upload(
    container: string,
    content: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<void> {
    const stopping = new AbortController();
    const request = this.#engine.client.open({
      method: "PUT",
      path: `/containers/${container}/archive?path=/`,
      headers: { host: "docker", "content-type": VOLUME_ARCHIVE_TYPE },
    });
    const answered = new Promise<IncomingMessage>((resolve, reject) => {
      request.once("response", resolve).once("error", reject);
    });
    const until = AbortSignal.any([signal, stopping.signal]);
    const source = Readable.from(content, { objectMode: false });
    // On Node.js 24 and later, an aborted pipeline waits for the next chunk, which may never come.
    const sent = abortable(pipeline(source, request, { signal: until }), until);
    try {
      const response = await Promise.race([answered, sent.then(() => answered)]);
      const message = await text(response);
      const { statusCode: status = 500 } = response;
      if (status >= 400) throw new EngineResponseError(messageOf(message), status);
      // The end of the archive has been checked only now.
      await sent;
    } finally {
      stopping.abort(new Error("the engine has answered"));
      await sent.catch(() => undefined);
      answered.catch(() => undefined);
    }
  }

  async #removeUnfinished(container: string, name: string): Promise<void> {
    await this.#engine.removeContainer(container);
    await this.#engine.removeVolume(name);
  }
}

function irreplaceableError(volume: string): FailedPreconditionError {
  return new FailedPreconditionError(
    `volume ${volume} has options of its driver, such as a device, which a restore would lose: restore its files with restic itself`,
  );
}

function messageOf(body: string): string {
  try {
    const { message } = JSON.parse(body) as { readonly message?: unknown };
    if (typeof message === "string") return message;
  } catch {
    // The body is not JSON, so the text itself is the message.
  }
  return body.trim();
}
