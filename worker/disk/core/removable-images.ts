/** Chooses the images that may be removed from a disk that fills up. */

/** An image as the engine lists it. */
export interface LocalImage {
  readonly Id: string;
  readonly RepoTags?: readonly string[] | null | undefined;
  readonly RepoDigests?: readonly string[] | null | undefined;
}

export interface ImageUses {
  /** When each image was last pulled or used for a task, by name. */
  readonly pulled: ReadonlyMap<string, number>;
  /** Ids of images that have containers, also stopped ones. */
  readonly inUse: ReadonlySet<string>;
}

/** Tags first: with the last one the engine removes the digests, too. */
export function namesOf({ RepoTags, RepoDigests }: LocalImage): readonly string[] {
  return [...(RepoTags ?? []), ...(RepoDigests ?? [])].filter((name) => !name.includes("<none>"));
}

/**
 * Images without a container of which every name was pulled for a task, the one that was used longest
 * ago first. What users have built, loaded or tagged is theirs, and might not be had again.
 */
export function removableImages(
  images: readonly LocalImage[],
  { pulled, inUse }: ImageUses,
): readonly LocalImage[] {
  const lastUse = (image: LocalImage): number =>
    Math.max(...namesOf(image).map((name) => pulled.get(name) ?? 0));
  return images
    .filter((image) => {
      const names = namesOf(image);
      return names.length > 0 && !inUse.has(image.Id) && names.every((name) => pulled.has(name));
    })
    .toSorted((a, b) => lastUse(a) - lastUse(b));
}
