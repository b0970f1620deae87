/**
 * Reads, creates and removes volumes of the host's Docker engine. Their content passes through
 * containers that mount them and never start, so it needs no access to the engine's folders.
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

import type { VolumeInspectInfo } from "dockerode";

import { dockerodeOf } from "../../shared/engine/dockerode-modem.js";
import { type EngineClient, EngineResponseError } from "../../shared/engine/engine-client.js";
import { isConflict, isMissing, undefinedIfMissing } from "../../shared/engine/response-status.js";
import {
  AlreadyExistsError,
  FailedPreconditionError,
  NotFoundError,
} from "../../shared/errors/cluster-error.js";
import type { TaskId } from "../../shared/model/ids.js";
import { VOLUME_RESTORED_LABEL, VOLUME_SLOT_LABEL } from "../../shared/model/local-volumes.js";
import {
  irreplaceableError,
  type NewVolume,
  type VolumeCopy,
} from "../../shared/rpc/volumes-rpc.js";
import {
  checkedArchive,
  VOLUME_ARCHIVE_TYPE,
  VOLUME_FOLDER,
} from "../../shared/tar/volume-archive.js";
import { taskOf } from "../engine/docker/container-labels.js";
import { UNFINISHED_VOLUME_LABEL, type VolumeList } from "../engine/docker/volume-list.js";
import type { EngineIdentity } from "../engine/engine.js";

/** An image without files, created where it is missing: it needs no registry. */
const EMPTY_IMAGE = "skep/empty:1";
const EMPTY_TAR = "\0".repeat(1_024);
/** Label of the containers, with the id of the node whose agent created them. */
const OWNER_LABEL = "skep.volume.node";

const NEVER = new AbortController().signal;

interface EngineContainer {
  readonly Id: string;
  readonly Names: readonly string[];
  readonly State: string;
  readonly Labels?: Readonly<Record<string, string>> | null;
}

export interface VolumeContentOptions {
  readonly client: EngineClient;
  readonly identity: Omit<EngineIdentity, "hostname">;
  readonly list: VolumeList;
  /** Whether the managers have ended the task, so that its container will never start. */
  readonly isShutDown: (taskId: TaskId) => boolean;
}

export class VolumeContent {
  readonly #client: EngineClient;
  readonly #identity: Omit<EngineIdentity, "hostname">;
  readonly #list: VolumeList;
  readonly #isShutDown: VolumeContentOptions["isShutDown"];
  /** The copies that run, with the names of their two volumes. */
  readonly #copies = new Map<Promise<void>, readonly string[]>();

  constructor({ client, identity, isShutDown, list }: VolumeContentOptions) {
    this.#client = client;
    this.#identity = identity;
    this.#list = list;
    this.#isShutDown = isShutDown;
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
    if (use === "unused") await this.#endedTasksWith(name, signal);
    const container = await this.#createContainer(name, {}, signal);
    try {
      const source = dockerodeOf(this.#client, signal).getContainer(container);
      yield* (await source.getArchive({ path: `/${VOLUME_FOLDER}` })) as AsyncIterable<Buffer>;
    } finally {
      await this.#removeContainer(container);
    }
  }

  /**
   * Creates a volume with this content, or none if it fails.
   * @throws AlreadyExistsError, what `content` throws, and as `read`
   */
  async write(
    { name, restoredAt, slot }: NewVolume,
    content: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<void> {
    if (await this.#exists(name, signal)) throw new AlreadyExistsError("volume", name);
    const labels = {
      ...(slot !== "" && { [VOLUME_SLOT_LABEL]: slot }),
      ...(restoredAt !== "" && { [VOLUME_RESTORED_LABEL]: restoredAt }),
    };
    const container = await this.#createContainer(name, { unfinished: true, labels }, signal);
    try {
      // With the whole trailer, newer engines answer and hang up before the request has ended.
      await this.#upload(container, checkedArchive(content, "cut"), signal);
      await this.#sync(name, signal);
    } catch (error) {
      await this.#removeUnfinished(container, name);
      throw error;
    }
    await this.#removeContainer(container);
    await this.#list.refresh(signal);
  }

  /** Creates a volume with the content of an unused one. @throws as `write` */
  async copy(
    { from, replacesOriginal, ...volume }: VolumeCopy,
    signal: AbortSignal,
  ): Promise<void> {
    const { Options } = (await this.#inspect(from, signal)) ?? {};
    if (replacesOriginal === true && Object.keys(Options ?? {}).length > 0)
      throw irreplaceableError(from);
    const names = [from, volume.name];
    const content = this.read(from, "unused", signal);
    const copying = this.#afterCopies(names)
      .then(() => this.write(volume, content, signal))
      .finally(() => content.return());
    this.#copies.set(copying, names);
    await copying.finally(() => this.#copies.delete(copying));
  }

  /** This also removes the containers of ended tasks that have the volume. @throws as `read` */
  async remove(name: string, signal: AbortSignal): Promise<void> {
    await this.#afterCopies([name]);
    if (!(await this.#exists(name, signal))) throw new NotFoundError("volume", name);
    for (const { Id } of await this.#endedTasksWith(name, signal)) await this.#removeContainer(Id);
    try {
      await this.#removeVolume(name, signal);
    } catch (error) {
      // A container was created in the meantime.
      if (!isConflict(error)) throw error;
      throw new FailedPreconditionError(error.message, { cause: error });
    }
    await this.#list.refresh(signal);
  }

  /** Removes what a former process of this agent has left. @throws EngineUnavailableError */
  async removeLeftovers(signal: AbortSignal): Promise<void> {
    const label = [`${OWNER_LABEL}=${this.#identity.nodeId}`];
    for (const { Id, Labels } of await this.#containers({ label }, signal)) {
      const unfinished = Labels?.[UNFINISHED_VOLUME_LABEL];
      if (unfinished === undefined) await this.#removeContainer(Id);
      else await this.#removeUnfinished(Id, unfinished);
    }
  }

  /** The copy of a former leader may still be ending, and its containers would look like users. */
  async #afterCopies(names: readonly string[]): Promise<void> {
    const copies = [...this.#copies].filter(([, used]) => used.some((one) => names.includes(one)));
    await Promise.allSettled(copies.map(([copying]) => copying));
  }

  /**
   * The engine does not sync what it unpacks, and the original may be removed next. Where `skepd` cannot
   * see the engine's folder, all file systems are synced.
   */
  async #sync(name: string, signal: AbortSignal): Promise<void> {
    const { Mountpoint = "" } = (await this.#inspect(name, signal)) ?? {};
    const run = promisify(execFile);
    await run("sync", existsSync(Mountpoint) ? ["-f", Mountpoint] : [], { signal });
  }

  async #exists(name: string, signal: AbortSignal): Promise<boolean> {
    return (await this.#inspect(name, signal)) !== undefined;
  }

  #inspect(name: string, signal: AbortSignal): Promise<VolumeInspectInfo | undefined> {
    const volume = dockerodeOf(this.#client, signal).getVolume(encodeURIComponent(name));
    return volume.inspect().catch(undefinedIfMissing);
  }

  /** @throws FailedPreconditionError another container has the volume */
  async #endedTasksWith(name: string, signal: AbortSignal): Promise<readonly EngineContainer[]> {
    const containers = await this.#containers({ volume: [name] }, signal);
    const isEndedTask = ({ Labels, State }: EngineContainer): boolean => {
      const taskId = taskOf(Labels, this.#identity);
      if (taskId === undefined) return false;
      return (
        ["exited", "dead"].includes(State) || (State === "created" && this.#isShutDown(taskId))
      );
    };
    const [user] = containers.filter((one) => !isEndedTask(one));
    if (user === undefined) return containers;
    const container = user.Names[0]?.replace(/^\//, "") ?? user.Id;
    throw new FailedPreconditionError(`volume ${name} is in use by container ${container}`);
  }

  async #containers(
    filters: Readonly<Record<string, readonly string[]>>,
    signal: AbortSignal,
  ): Promise<readonly EngineContainer[]> {
    return await dockerodeOf(this.#client, signal).listContainers({
      all: true,
      filters: JSON.stringify(filters),
    });
  }

  /** Creates the volume if it is missing. */
  async #createContainer(
    name: string,
    volume: { readonly unfinished?: true; readonly labels?: Readonly<Record<string, string>> },
    signal: AbortSignal,
  ): Promise<string> {
    const { labels: Labels = {}, unfinished } = volume;
    const body: object = {
      Image: EMPTY_IMAGE,
      Cmd: ["never started"],
      Labels: {
        [OWNER_LABEL]: this.#identity.nodeId,
        ...(unfinished && { [UNFINISHED_VOLUME_LABEL]: name }),
      },
      HostConfig: {
        NetworkMode: "none",
        Mounts: [
          {
            Type: "volume",
            Source: name,
            Target: `/${VOLUME_FOLDER}`,
            VolumeOptions: { NoCopy: true, Labels },
          },
        ],
      },
    };
    const create = async (): Promise<string> =>
      (await dockerodeOf(this.#client, signal).createContainer(body)).id;
    try {
      return await create();
    } catch (error) {
      if (!isMissing(error)) throw error;
      await this.#createImage(signal);
      return await create();
    }
  }

  async #createImage(signal: AbortSignal): Promise<void> {
    const [repo = "", tag = ""] = EMPTY_IMAGE.split(":");
    const query = { fromSrc: "-", repo, tag };
    const request = { method: "POST", path: "/images/create", query, body: EMPTY_TAR };
    await this.#client.request(request, signal);
  }

  /** The engine may answer before the end of the content, with the reason of a failure. */
  async #upload(
    container: string,
    content: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<void> {
    const stopping = new AbortController();
    const request = this.#client.open({
      method: "PUT",
      path: `/containers/${container}/archive?path=/`,
      headers: { host: "docker", "content-type": VOLUME_ARCHIVE_TYPE },
    });
    const answered = new Promise<IncomingMessage>((resolve, reject) => {
      request.once("response", resolve).once("error", reject);
    });
    const until = AbortSignal.any([signal, stopping.signal]);
    const sent = pipeline(Readable.from(content, { objectMode: false }), request, {
      signal: until,
    });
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
    await this.#removeContainer(container);
    await this.#removeVolume(name, NEVER);
  }

  /** Not cancelled with the transfer, or it would stay. */
  async #removeContainer(id: string): Promise<void> {
    await dockerodeOf(this.#client, NEVER)
      .getContainer(id)
      .remove({ force: true })
      .catch(undefinedIfMissing);
  }

  async #removeVolume(name: string, signal: AbortSignal): Promise<void> {
    const volume = dockerodeOf(this.#client, signal).getVolume(encodeURIComponent(name));
    await volume.remove().catch(undefinedIfMissing);
  }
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
