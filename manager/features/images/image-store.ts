/**
 * The cluster's images on one manager (`docs/design/images.md`). This file only connects the parts.
 */
import { GIB } from "../../../shared/core/bytes.js";
import { IMAGES_STREAM } from "../../../shared/images/manager-request.js";
import type { NodeId } from "../../../shared/model/ids.js";
import { nodeHostname } from "../../../shared/model/node.js";
import { IMAGE_STORE_GIB } from "../../../shared/model/stored-image.js";
import type { RpcServer } from "../../../shared/rpc/rpc-server.js";
import { imageFolder } from "./blob-files.js";
import { BlobFolder } from "./blob-folder.js";
import { ImageContent } from "./image-content.js";
import { ImageKeeper, type ImageKeeperOptions } from "./image-keeper.js";
import { ImageRecords, type ImageRecordsOptions } from "./image-records.js";
import { KeptImages } from "./kept-images.js";
import { NodeListener } from "./node-listener.js";
import { Registry } from "./registry.js";
import { Replicator, type ReplicatorOptions } from "./replicator.js";
import { Uploads } from "./uploads.js";

export interface ImageStoreOptions
  extends
    ImageRecordsOptions,
    Pick<ReplicatorOptions, "identity" | "managers">,
    Pick<ImageKeeperOptions, "catchUp" | "clock" | "leads" | "logger"> {
  /** The folder of the manager. */
  readonly dataDir: string;
  readonly keptImagesDir: string;
  readonly imageLimitBytes?: number | undefined;
}

export class ImageStore {
  readonly registry: Registry;
  readonly nodes: NodeListener;
  readonly #options: ImageStoreOptions;
  readonly #folder: BlobFolder;
  readonly #records: ImageRecords;
  readonly #replicator: Replicator;
  readonly #uploads: Uploads;
  readonly #content: ImageContent;
  readonly #kept: KeptImages;
  readonly #keeper: ImageKeeper;
  readonly #closing = new AbortController();
  #running: Promise<void> | undefined;

  constructor(options: ImageStoreOptions) {
    const { clock, dataDir, logger, store } = options;
    const limitBytes = options.imageLimitBytes ?? IMAGE_STORE_GIB * GIB;
    const nameOf = (id: NodeId): string => {
      const node = store.committed.node(id);
      return node === undefined ? id : nodeHostname(node);
    };
    const folder = new BlobFolder({ path: imageFolder(dataDir), limitBytes, clock });
    const replicator = new Replicator({ ...options, folder, nameOf });
    const records = new ImageRecords(options);
    const uploads = new Uploads(folder, clock);
    const parts = { ...options, folder, replicator, records, uploads };
    this.#options = options;
    this.#folder = folder;
    this.#records = records;
    this.#replicator = replicator;
    this.#uploads = uploads;
    const onDamage = (): void => this.#keeper.wake();
    const content = new ImageContent({ folder, replicator, onDamage, logger });
    this.#content = content;
    this.#kept = new KeptImages({ ...parts, content });
    this.#keeper = new ImageKeeper({ ...parts, kept: this.#kept });
    this.registry = new Registry({ ...parts, content });
    this.nodes = new NodeListener({ ...options, registry: this.registry });
  }

  /** Call it before `serveOn`. */
  async load(): Promise<void> {
    await this.#kept.linkInto(imageFolder(this.#options.dataDir));
    await this.#folder.load();
  }

  serveOn(server: Pick<RpcServer, "bulk">, leader: Pick<RpcServer, "unary">): void {
    server.bulk((socket, { nodeId }) => this.nodes.accept(socket, nodeId), IMAGES_STREAM);
    this.#records.serveOn(leader);
  }

  start(): void {
    this.#running = this.#keeper.run(this.#closing.signal);
  }

  /** Whether this manager has all of the image. */
  holds(digest: string): boolean {
    const image = this.#options.store.committed.image(digest);
    return image?.blobs.every((blob) => this.#folder.has(blob)) === true;
  }

  /** Fetches the blob first if this manager lacks it. @throws UnavailableError */
  async *read(digest: string): AsyncIterable<Buffer> {
    if (this.#folder.sizeOf(digest) === undefined) await this.#replicator.fetch(digest);
    yield* this.#content.read(digest);
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#replicator.close();
    await this.#running;
    await this.#uploads.cancelIdle(0);
  }
}
