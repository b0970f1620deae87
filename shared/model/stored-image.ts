/**
 * Images that the cluster keeps itself. The state lists them; their content is in files on the managers
 * (`manager/images/` in their data directories).
 */
import type { NodeId } from "./ids.js";

/** Stands for the cluster in names of images. No public name ends in `.internal`. */
export const STORE_HOST = "skep.internal";

/** The first format of the state that has images. */
export const IMAGES_FORMAT = 6;

/** The default of `--image-store-limit`. */
export const IMAGE_STORE_GIB = 20;

/** A manifest, a configuration or a layer. */
export interface Blob {
  readonly digest: string;
  readonly size: number;
}

export interface StoredImage {
  /** The digest of its manifest, or of its index. */
  readonly id: string;
  readonly version: number;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
  /** Each name is `repository:tag`, without the host, and belongs to one image. */
  readonly names: readonly string[];
  /** The names that an administrator has pushed. */
  readonly adminNames: readonly string[];
  /** All of its content. */
  readonly blobs: readonly Blob[];
  /** The image's platforms, such as `linux/amd64`. */
  readonly platforms: readonly string[];
  /** The managers that have reported all blobs on their disks. Some may be no managers any more. */
  readonly holders: readonly NodeId[];
}

export interface StoreReference {
  readonly repository: string;
  readonly tag: string;
  readonly digest: string | undefined;
}

/** @returns undefined for the image of a registry */
export function parseStoreReference(image: string): StoreReference | undefined {
  if (!image.startsWith(`${STORE_HOST}/`)) return undefined;
  const [named = "", digest] = image.slice(STORE_HOST.length + 1).split("@");
  const [repository = "", tag = "latest"] = named.split(":");
  return { repository, tag, digest };
}

/** The name in the cluster for an image of an engine: `ghcr.io/me/app` becomes `ghcr.io/me/app:latest`. */
export function storeNameOf(image: string): string {
  const [named = ""] = image.replace(`${STORE_HOST}/`, "").split("@");
  const [, repository = "", tag = "latest"] = /^(.*?)(?::([^:/]+))?$/.exec(named) ?? [];
  // The port of a registry is no valid part of a path.
  return `${repository.replace(":", "-").toLowerCase()}:${tag}`;
}

export function imageBytes({ blobs }: Pick<StoredImage, "blobs">): number {
  return blobs.reduce((sum, { size }) => sum + size, 0);
}
