/**
 * Answers the requests of the OCI Distribution Specification for pulls and for content discovery.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import { pipeline } from "node:stream/promises";

import { InvalidArgumentError, TooLargeError } from "../../../shared/errors/cluster-error.js";
import { RegistryError } from "../../../shared/errors/registry-error.js";
import { sendJson } from "../../../shared/http-proxy.js";
import type { NodeId } from "../../../shared/model/ids.js";
import { imageNamed } from "../../store/core/read-images.js";
import type { StoreReader } from "../../store/store-access.js";
import type { BlobFolder } from "./blob-folder.js";
import { parseByteRange } from "./core/byte-range.js";
import { imagesOfNode, tagsOf } from "./core/image-use.js";
import { isDigest, OCI_INDEX, parseManifest } from "./core/manifest.js";
import { mayHaveReferrers } from "./core/referrers.js";
import type { RegistryRoute } from "./core/registry-route.js";
import type { ImageContent } from "./image-content.js";

export interface RegistryReaderOptions {
  readonly store: StoreReader;
  /** Applies everything that was committed before the call. */
  readonly catchUp: () => Promise<void>;
  readonly folder: BlobFolder;
  readonly content: ImageContent;
}

export interface RegistryExchange extends RegistryRoute {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly query: URLSearchParams;
  /** Absent for a client of the public API. */
  readonly nodeId?: NodeId;
}

export class RegistryReader {
  readonly #options: RegistryReaderOptions;

  constructor(options: RegistryReaderOptions) {
    this.#options = options;
  }

  async readBlob({ reference: digest, request, response }: RegistryExchange): Promise<void> {
    const { content, folder } = this.#options;
    const size = folder.sizeOf(digest);
    const isHead = request.method === "HEAD";
    if (isHead) folder.claim(digest);
    if (size === undefined)
      throw new RegistryError("BLOB_UNKNOWN", `image content ${digest} not found`);
    const range = isHead ? "whole" : parseByteRange(request.headers.range ?? "", size);
    if (range === "unsatisfiable") {
      response.setHeader("content-range", `bytes */${size}`);
      throw new RegistryError("RANGE_INVALID", `${digest} has only ${size} bytes`);
    }
    const { end, start } = range === "whole" ? { start: 0, end: size - 1 } : range;
    const length = end - start + 1;
    response.writeHead(range === "whole" ? 200 : 206, {
      "accept-ranges": "bytes",
      "content-type": "application/octet-stream",
      "content-length": length,
      "docker-content-digest": digest,
      ...(range !== "whole" && { "content-range": `bytes ${start}-${end}/${size}` }),
    });
    if (isHead) response.end();
    else await pipeline(content.read(digest, length < size ? { start, end } : undefined), response);
  }

  async readManifest({ reference, repository, response }: RegistryExchange): Promise<void> {
    const { catchUp, content, folder, store } = this.#options;
    if (!isDigest(reference)) await catchUp();
    const name = `${repository}:${reference}`;
    const image = isDigest(reference)
      ? store.committed.image(reference)
      : imageNamed(store.committed, name);
    // An engine pushes the blobs of an image only if it does not find the manifest.
    const isPartial = image?.blobs.every((blob) => folder.has(blob)) === false;
    const digest = image?.id ?? reference;
    if (isPartial || !isDigest(digest))
      throw new RegistryError("MANIFEST_UNKNOWN", `image ${name} not found`);
    try {
      const bytes = await content.readDocument(digest);
      const { mediaType } = parseManifest(String(bytes));
      sendDocument(response.setHeader("docker-content-digest", digest), mediaType, bytes);
    } catch (error) {
      if (!(error instanceof InvalidArgumentError || error instanceof TooLargeError)) throw error;
      throw new RegistryError("MANIFEST_UNKNOWN", `${digest} is no manifest`);
    }
  }

  async listTags({ query, repository, response }: RegistryExchange): Promise<void> {
    const { catchUp, store } = this.#options;
    const count = query.get("n");
    if (count !== null && !/^\d+$/.test(count))
      throw new RegistryError("PAGINATION_NUMBER_INVALID", `n=${count} is no number of tags`);
    await catchUp();
    const all = tagsOf(store.committed, repository);
    if (all.length === 0)
      throw new RegistryError("NAME_UNKNOWN", `the cluster has no image named ${repository}`);
    const remaining = all.filter((tag) => tag > (query.get("last") ?? ""));
    const tags = remaining.slice(0, Number(count ?? Infinity));
    const last = tags.at(-1);
    if (last !== undefined && tags.length < remaining.length) {
      const next = `/v2/${repository}/tags/list?n=${tags.length}&last=${last}`;
      response.setHeader("link", `<${next}>; rel="next"`);
    }
    sendJson(response, 200, { name: repository, tags });
  }

  /** A node gets only what is part of its tasks' images, and needs no quorum for that. */
  async listReferrers(exchange: RegistryExchange): Promise<void> {
    const { catchUp, content, store } = this.#options;
    const { nodeId, query, reference: subject, repository, response } = exchange;
    if (nodeId === undefined) await catchUp();
    const view = store.committed;
    const images = nodeId === undefined ? view.images() : imagesOfNode(view, nodeId);
    const roots = images.filter((image) => mayHaveReferrers(image, repository, subject));
    // No media type has a space, but some clients leave its `+` unescaped.
    const types = query.getAll("artifactType").map((type) => type.replaceAll(" ", "+"));
    const manifests = [];
    for await (const manifest of content.manifestsOf(roots.map(({ id }) => id))) {
      const { annotations, artifactType, digest, mediaType, size } = manifest;
      const isWanted = types.length === 0 || types.some((type) => type === artifactType);
      if (manifest.subject === subject && isWanted)
        manifests.push({ mediaType, digest, size, artifactType, annotations });
    }
    if (types.length > 0) response.setHeader("oci-filters-applied", "artifactType");
    const index = { schemaVersion: 2, mediaType: OCI_INDEX, manifests };
    sendDocument(response, OCI_INDEX, Buffer.from(JSON.stringify(index)));
  }
}

function sendDocument(response: ServerResponse, mediaType: string, bytes: Buffer): void {
  response.writeHead(200, { "content-type": mediaType, "content-length": bytes.length }).end(bytes);
}
