/**
 * Copies blobs between managers. The manager that lacks one fetches it, and verifies it. Only a
 * large upload is sent ahead.
 */
import { setMaxListeners } from "node:events";
import type { IncomingMessage } from "node:http";

import { Limiter } from "../../../shared/async/limiter.js";
import { MIB } from "../../../shared/core/bytes.js";
import { UnavailableError } from "../../../shared/errors/cluster-error.js";
import { askManager } from "../../../shared/images/manager-request.js";
import { refusalOf } from "../../../shared/images/registry-errors.js";
import type { NodeId } from "../../../shared/model/ids.js";
import { majorityOf } from "../../../shared/model/quorum.js";
import type { Blob } from "../../../shared/model/stored-image.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { IdentitySource } from "../../../shared/rpc/tls-identity.js";
import type { ManagerAddress } from "../../consensus/membership/manager-list.js";
import type { BlobFolder, BlobWriter } from "./blob-folder.js";
import { COPIED_HEADER, PEER_REPOSITORY } from "./core/registry-route.js";
import { forwardUpload } from "./forward-upload.js";

/** Each copy has buffers of a few MiB. */
const COPIES_AT_ONCE = 4;
/** A smaller blob is copied within a moment after its upload. */
const FORWARDED_BYTES = 2 * MIB;

/** Each request costs a handshake of TLS, and Node.js accepts 16 KiB of headers. */
const BLOBS_PER_REQUEST = 100;

interface Forwarding {
  readonly nodeId: NodeId;
  readonly upload: BlobWriter;
  readonly ended: Promise<void>;
}

export interface ReplicatorOptions {
  readonly nodeId: NodeId;
  readonly identity: IdentitySource;
  readonly folder: BlobFolder;
  /** All managers, this one too. */
  readonly managers: () => readonly ManagerAddress[];
  readonly nameOf: (nodeId: NodeId) => string;
  readonly logger: Logger;
}

export class Replicator {
  readonly #options: ReplicatorOptions;
  readonly #fetching = new Map<string, Promise<void>>();
  readonly #forwardings = new Set<Forwarding>();
  readonly #limiter = new Limiter(COPIES_AT_ONCE);
  readonly #closing = new AbortController();

  constructor(options: ReplicatorOptions) {
    this.#options = options;
    setMaxListeners(0, this.#closing.signal); // one for each request
  }

  /**
   * Resolves once this manager has the blob on its disk.
   * @param first the managers that are asked before the others
   * @throws UnavailableError with the reason of each manager
   */
  async fetch(digest: string, first: readonly NodeId[] = []): Promise<void> {
    if (this.#options.folder.claim(digest)) return;
    const running =
      this.#fetching.get(digest) ??
      this.#limiter
        .run(() => this.#fetchFromAny(digest, first), this.#closing.signal)
        .finally(() => this.#fetching.delete(digest));
    this.#fetching.set(digest, running);
    await running;
  }

  /**
   * Sends a large upload on to the other managers while it still arrives. That only saves time: a
   * manager that misses the upload fetches the blob afterwards.
   */
  async forward(upload: BlobWriter): Promise<void> {
    if (!(await upload.reaches(FORWARDED_BYTES))) return;
    const { identity, logger } = this.#options;
    for (const { address, nodeId } of this.#others) {
      const target = { address, identity: identity.current };
      const ended = forwardUpload(target, upload, this.#closing.signal)
        .catch((error: unknown) => logger.debug({ error }, "a manager has not taken an upload"))
        .finally(() => this.#forwardings.delete(forwarding));
      const forwarding: Forwarding = { nodeId, upload, ended };
      this.#forwardings.add(forwarding);
    }
  }

  /** Lets the others begin to copy a layer while the next ones are pushed. */
  offer({ digest }: Blob): void {
    for (const manager of this.#others)
      this.#askToCopy(manager, [digest]).catch((error: unknown) => {
        this.#options.logger.debug({ digest, error }, "a manager has not copied a blob");
      });
  }

  /**
   * Resolves once a majority of the managers has all blobs. The others go on copying.
   * @returns that majority
   * @throws UnavailableError
   */
  spread(blobs: readonly Blob[]): Promise<readonly NodeId[]> {
    const { nameOf, nodeId } = this.#options;
    const others = this.#others;
    const needed = majorityOf(others.length + 1);
    const holders = [nodeId];
    const failures: string[] = [];
    return new Promise((resolve, reject) => {
      const decide = (): void => {
        if (holders.length >= needed) resolve([...holders]);
        else if (others.length + 1 - failures.length < needed) {
          const reasons = failures.join("; ");
          reject(new UnavailableError(`${needed} managers must store the image: ${reasons}`));
        }
      };
      const copyAll = async (manager: ManagerAddress): Promise<void> => {
        const left = blobs.map(({ digest }) => digest);
        while (left.length > 0) {
          const copied = await this.#askToCopy(manager, left.slice(0, BLOBS_PER_REQUEST));
          left.splice(0, copied);
        }
      };
      for (const manager of others)
        void copyAll(manager)
          .then(
            () => holders.push(manager.nodeId),
            (error: unknown) => failures.push(`${nameOf(manager.nodeId)}: ${messageOf(error)}`),
          )
          .then(decide);
      decide();
    });
  }

  async close(): Promise<void> {
    this.#closing.abort(new UnavailableError("the manager is stopping"));
    await Promise.allSettled(this.#fetching.values());
  }

  get #others(): readonly ManagerAddress[] {
    return this.#options.managers().filter(({ nodeId }) => nodeId !== this.#options.nodeId);
  }

  async #fetchFromAny(digest: string, first: readonly NodeId[]): Promise<void> {
    const { folder, nameOf } = this.#options;
    const others = this.#others;
    const preferred = others.filter(({ nodeId }) => first.includes(nodeId));
    const remaining = others.filter(({ nodeId }) => !first.includes(nodeId));
    const reasons: string[] = [];
    for (const manager of [...preferred, ...remaining]) {
      let answer: IncomingMessage | undefined;
      try {
        answer = await this.#ask(manager, "GET", `blobs/${digest}`);
        await using writer = await folder.begin("copy");
        await writer.append(answer);
        await writer.commit(digest);
        return;
      } catch (error) {
        answer?.destroy();
        reasons.push(`from ${nameOf(manager.nodeId)}: ${messageOf(error)}`);
      }
    }
    throw new UnavailableError(
      `cannot copy ${digest} ${reasons.join("; ") || "from another manager, because there is none"}`,
    );
  }

  /**
   * @returns how many of them it has copied: a manager of an earlier release reads only the first
   */
  async #askToCopy(manager: ManagerAddress, digests: readonly string[]): Promise<number> {
    for (const { ended, nodeId, upload } of this.#forwardings)
      if (nodeId === manager.nodeId && digests.includes(upload.digest ?? "")) await ended;
    const [first = "", ...others] = digests;
    const query = others.map((digest) => `also=${digest}`).join("&");
    const answer = await this.#ask(manager, "POST", `copies/${first}?${query}`);
    return Number(answer.resume().headers[COPIED_HEADER]) || 1;
  }

  async #ask({ address }: ManagerAddress, method: string, path: string): Promise<IncomingMessage> {
    const target = { address, identity: this.#options.identity.current };
    const { signal } = this.#closing;
    const answer = await askManager(target, {
      method,
      path: `/v2/${PEER_REPOSITORY}/${path}`,
      signal,
    });
    answer.on("error", () => undefined); // a reader gets it too
    if ((answer.statusCode ?? 500) >= 300) throw new UnavailableError(await refusalOf(answer));
    return answer;
  }
}

function messageOf(error: unknown): string {
  return (error as Error).message;
}
