/** Names of images as an engine knows them. */
import { parseStoreReference, STORE_HOST } from "./stored-image.js";

/**
 * An engine keeps `app:1@sha256:…` without the tag. It knows a digest only under the address from which
 * it has pulled the image, so an image of the cluster gets its digest as a tag.
 */
export function engineImageName(image: string): string {
  const stored = parseStoreReference(image);
  if (stored?.digest !== undefined)
    return `${STORE_HOST}/${stored.repository}:${stored.digest.replace(":", "-")}`;
  const [named = "", digest] = image.split("@");
  if (digest === undefined) return hasTag(named) ? named : `${named}:latest`;
  return `${hasTag(named) ? named.slice(0, named.lastIndexOf(":")) : named}@${digest}`;
}

/** The name in the engine's list of images, which omits the prefixes of Docker Hub. */
export function listedImageName(image: string): string {
  return engineImageName(image).replace(/^(?:(?:index\.)?docker\.io\/)?(?:library\/(?!.*\/))?/, "");
}

/** The image in the configuration of a container. */
export function containerImageName(image: string): string {
  return parseStoreReference(image) === undefined ? image : engineImageName(image);
}

function hasTag(name: string): boolean {
  return name.lastIndexOf(":") > name.lastIndexOf("/");
}
