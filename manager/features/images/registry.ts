/**
 * The registry of a manager: the OCI Distribution API, for clients of the public API and for nodes.
 * All repositories share their blobs.
 */
import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from "node:http";

import { SECOND_MS } from "../../../shared/core/time.js";
import {
  ClusterError,
  PermissionDeniedError,
  TooLargeError,
} from "../../../shared/errors/cluster-error.js";
import { digestOf } from "../../../shared/images/digest.js";
import { sendRegistryError } from "../../../shared/images/registry-errors.js";
import type { AuditedClient } from "../../../shared/model/audit-entry.js";
import type { NodeId } from "../../../shared/model/ids.js";
import { type Blob, IMAGES_FORMAT } from "../../../shared/model/stored-image.js";
import type { Clock, Timer } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import { checkReadableByManagers } from "../../store/core/manager-formats.js";
import { isDigest, parseManifest } from "./core/manifest.js";
import { referrerTag } from "./core/referrers.js";
import {
  checkedDigest,
  COPIED_HEADER,
  parseRegistryRoute,
  type RegistryRoute,
} from "./core/registry-route.js";
import { DOCUMENT_BYTES_MAX } from "./image-content.js";
import type { ImageRecords } from "./image-records.js";
import {
  type RegistryExchange,
  RegistryReader,
  type RegistryReaderOptions,
} from "./registry-reader.js";
import type { Replicator } from "./replicator.js";
import type { Uploads } from "./uploads.js";

/** This is well below the limit of silence in `manager-request.ts`. */
const STILL_WORKING_MS = 5 * SECOND_MS;

/** Who sends a request, and is allowed to. */
export interface RegistryCaller {
  /** Absent for a node that only reads or copies. */
  readonly client?: AuditedClient | undefined;
  /** Absent for a client of the public API. */
  readonly nodeId?: NodeId;
}

/** @throws PermissionDeniedError */
export type Authorize = (route: RegistryRoute) => RegistryCaller | Promise<RegistryCaller>;

export interface RegistryOptions extends RegistryReaderOptions {
  readonly uploads: Uploads;
  readonly replicator: Replicator;
  readonly records: ImageRecords;
  readonly clock: Clock;
  readonly logger: Logger;
}

type Exchange = RegistryExchange & RegistryCaller;

export class Registry {
  readonly #options: RegistryOptions;
  readonly #reader: RegistryReader;

  constructor(options: RegistryOptions) {
    this.#options = options;
    this.#reader = new RegistryReader(options);
  }

  /** @param url begins with `/v2/` */
  handle(
    request: IncomingMessage,
    response: ServerResponse,
    {
      authorize,
      url = request.url ?? "",
    }: { readonly authorize: Authorize; readonly url?: string },
  ): void {
    const [path = "", search] = url.split("?");
    const answer = async (): Promise<void> => {
      response.setHeader("docker-distribution-api-version", "registry/2.0");
      if (path === "/v2/") {
        reply(response, 200, {});
        return;
      }
      const route = parseRegistryRoute(request.method ?? "", path);
      const query = new URLSearchParams(search);
      await this.#answer({ ...route, ...(await authorize(route)), request, response, query });
    };
    answer().catch((error: unknown) => {
      if (error instanceof ClusterError) return sendRegistryError(request, response, error);
      // A client may go away at any time.
      if (request.socket.destroyed || response.destroyed) return;
      this.#options.logger.error({ error }, "a request about an image failed");
      sendRegistryError(request, response, { code: "storage-failed", message: String(error) });
    });
  }

  async #answer(exchange: Exchange): Promise<void> {
    const { uploads } = this.#options;
    const { action, query, reference, request, response } = exchange;
    switch (action) {
      case "read-blob": {
        await this.#reader.readBlob(exchange);
        return;
      }
      case "read-manifest": {
        await this.#reader.readManifest(exchange);
        return;
      }
      case "list-referrers": {
        await this.#reader.listReferrers(exchange);
        return;
      }
      case "list-tags": {
        await this.#reader.listTags(exchange);
        return;
      }
      case "write-manifest": {
        await this.#writeManifest(exchange);
        return;
      }
      case "begin-upload": {
        await this.#beginUpload(exchange);
        return;
      }
      case "continue-upload": {
        replyUploading(exchange, reference, await uploads.append(reference, bodyOf(request)));
        return;
      }
      case "end-upload": {
        await this.#endUpload(exchange, reference, checkedDigest(query.get("digest")));
        return;
      }
      case "cancel-upload":
        await uploads.cancel(reference);
        reply(response, 204, {});
        return;
      case "copy":
        await this.#whileWorking(exchange, this.#copy(exchange));
        return;
    }
  }

  async #copy({ nodeId, query, reference, response }: Exchange): Promise<void> {
    if (nodeId === undefined) throw new PermissionDeniedError("only managers copy blobs");
    const digests = [reference, ...query.getAll("also").map(checkedDigest)];
    for (const digest of digests) await this.#options.replicator.fetch(digest, [nodeId]);
    reply(response, 204, { [COPIED_HEADER]: digests.length });
  }

  /** A manifest without a tag or a subject is only a blob, to which an index can refer. */
  async #writeManifest(exchange: Exchange): Promise<void> {
    const { client, nodeId, reference, repository, request, response } = exchange;
    const bytes = await documentOf(request);
    const parsed = parseManifest(String(bytes));
    const actual = digestOf(bytes);
    await using writer = await this.#options.folder.begin("push");
    await writer.append([bytes]);
    const manifest = await writer.commit(isDigest(reference) ? reference : actual);
    // The grant of a node is for one name.
    const asReferrer = nodeId === undefined ? referrerTag(parsed, actual) : undefined;
    for (const tag of [asReferrer, isDigest(reference) ? undefined : reference])
      if (tag !== undefined && client !== undefined)
        await this.#whileWorking(exchange, this.#publish(manifest, `${repository}:${tag}`, client));
    if (parsed.subject !== undefined) response.setHeader("oci-subject", parsed.subject);
    const location = `/v2/${repository}/manifests/${actual}`;
    reply(response, 201, { location, "docker-content-digest": actual });
  }

  /** The image is listed only once a majority of the managers has all of it. */
  async #publish(manifest: Blob, name: string, by: AuditedClient): Promise<void> {
    const { content, records, replicator } = this.#options;
    const { blobs, platforms } = await content.collect(manifest);
    const holders = await replicator.spread(blobs);
    await records.record({ digest: manifest.digest, name, blobs, platforms, holders, by });
  }

  async #beginUpload(exchange: Exchange): Promise<void> {
    const { folder, replicator, store, uploads } = this.#options;
    checkReadableByManagers(store.committed, IMAGES_FORMAT);
    const mounted = exchange.query.get("mount") ?? "";
    const digest = exchange.query.get("digest");
    if (folder.claim(mounted)) {
      replyCreated(exchange, mounted);
      return;
    }
    if (digest !== null) checkedDigest(digest);
    const { id, writer } = await uploads.begin();
    if (exchange.client !== undefined) void replicator.forward(writer);
    if (digest === null) replyUploading(exchange, id, 0);
    else await this.#endUpload(exchange, id, digest);
  }

  async #endUpload(exchange: Exchange, id: string, digest: string): Promise<void> {
    const { replicator, uploads } = this.#options;
    const blob = await uploads.end(id, bodyOf(exchange.request), digest);
    if (exchange.client !== undefined) replicator.offer(blob);
    replyCreated(exchange, digest);
  }

  /**
   * Sends a node the status 102 while the work lasts, because nodes take silence for a failure.
   * Clients get none, because Go's HTTP client accepts only five such responses.
   */
  async #whileWorking({ nodeId, response }: Exchange, work: Promise<void>): Promise<void> {
    let timer: Timer | undefined;
    const announceLater = (): void => {
      timer = this.#options.clock.after(STILL_WORKING_MS, () => {
        response.writeProcessing();
        announceLater();
      });
    };
    if (nodeId !== undefined) announceLater();
    await work.finally(() => timer?.cancel());
  }
}

/** A refusal must leave the request open, so that its sender can read the answer. */
function bodyOf(request: IncomingMessage): AsyncIterable<Buffer> {
  return request.iterator({ destroyOnReturn: false });
}

/** @throws TooLargeError */
async function documentOf(request: IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of bodyOf(request)) {
    bytes += chunk.length;
    if (bytes <= DOCUMENT_BYTES_MAX) chunks.push(chunk);
  }
  if (bytes <= DOCUMENT_BYTES_MAX) return Buffer.concat(chunks);
  throw new TooLargeError("the manifest", { bytes, limitBytes: DOCUMENT_BYTES_MAX });
}

function replyUploading({ repository, response }: Exchange, id: string, size: number): void {
  const location = `/v2/${repository}/blobs/uploads/${id}`;
  const range = `0-${Math.max(0, size - 1)}`;
  reply(response, 202, { location, range, "docker-upload-uuid": id });
}

function replyCreated({ repository, response }: Exchange, digest: string): void {
  const location = `/v2/${repository}/blobs/${digest}`;
  reply(response, 201, { location, "docker-content-digest": digest });
}

function reply(response: ServerResponse, status: number, headers: OutgoingHttpHeaders): void {
  response.writeHead(status, { ...headers, "content-length": 0 }).end();
}
