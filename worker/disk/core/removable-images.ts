/** Chooses the images that Skep may remove from a host. */
import { DAY_MS, HOUR_MS } from "../../../shared/core/time.js";
import { STORE_HOST } from "../../../shared/model/stored-image.js";

/** An image as the engine lists it. */
export interface LocalImage {
  readonly Id: string;
  /** The previous step, for an image of the classic builder. */
  readonly ParentId?: string | undefined;
  readonly RepoTags?: readonly string[] | null | undefined;
  readonly RepoDigests?: readonly string[] | null | undefined;
}

/** An image that a step of one of Skep's builds has created. */
export interface BuiltImage {
  /** The names that builds have given it. */
  readonly tags: readonly string[];
  /** The builds that have used the image and have not been replaced, each with its time. */
  readonly builds: Readonly<Record<string, number>>;
}

export interface ImageRecords {
  /** When each image was last pulled or used for a task, by name. */
  readonly pulled: ReadonlyMap<string, number>;
  /** The images that Skep's builds have created, by their short ids. */
  readonly built: ReadonlyMap<string, BuiltImage>;
}

/** `surplus`: only what exceeds the bounds. `all`: the disk fills up. */
export type CleaningScope = "surplus" | "all";

interface CleaningInput extends ImageRecords {
  /** Ids of the images that containers or services need. */
  readonly inUse: ReadonlySet<string>;
  readonly scope: CleaningScope;
  readonly nowMs: number;
}

const KEPT = {
  /** These images save the pull of a rollback to a recent release, or of the next build. */
  surplus: { pulledImages: 10, buildMs: 30 * DAY_MS },
  /** A deployment pushes its images only after its last build. */
  all: { pulledImages: 0, buildMs: HOUR_MS },
};

/**
 * Lists the tags before the digests, because with the last tag the engine removes the digests, too.
 */
export function namesOf({ RepoTags, RepoDigests }: LocalImage): readonly string[] {
  return [...(RepoTags ?? []), ...(RepoDigests ?? [])].filter((name) => !name.includes("<none>"));
}

/** The id as the builder prints it. */
export function shortId({ Id }: LocalImage): string {
  return Id.replace("sha256:", "").slice(0, 12);
}

/**
 * Whether Skep has pulled or built the image, and given it all its names. An image that a user has
 * built, loaded or tagged may be the only copy.
 */
export function isOwnImage(image: LocalImage, { built, pulled }: ImageRecords): boolean {
  const names = namesOf(image);
  const tags = built.get(shortId(image))?.tags;
  if (tags !== undefined)
    return names.every((name) => name.includes("@") || tags.includes(name) || pulled.has(name));
  // An image that a user has built under a pulled name has no digest.
  const isPulled = names.some((name) => name.includes("@") || name.startsWith(`${STORE_HOST}/`));
  return isPulled && names.every((name) => pulled.has(name));
}

/**
 * @param images all images of the engine, including the steps of builds
 * @returns the least recently used first, and each image before its parent
 */
export function removableImages(images: readonly LocalImage[], input: CleaningInput): LocalImage[] {
  const { built, inUse, nowMs, pulled, scope } = input;
  const unused = images
    .filter((image) => isOwnImage(image, input) && !inUse.has(image.Id))
    .map((image) => ({
      image,
      pulledMs: Math.max(...namesOf(image).map((name) => pulled.get(name) ?? -Infinity)),
      builtMs: Math.max(...Object.values(built.get(shortId(image))?.builds ?? {})),
    }))
    .filter(({ builtMs }) => nowMs - builtMs >= KEPT[scope].buildMs)
    .sort((a, b) => Math.max(0, a.pulledMs, a.builtMs) - Math.max(0, b.pulledMs, b.builtMs));
  const kept = unused
    .filter(({ pulledMs }) => Number.isFinite(pulledMs))
    .reverse()
    .slice(0, KEPT[scope].pulledImages);
  const candidates = unused.filter((entry) => !kept.includes(entry)).map(({ image }) => image);
  return childrenFirst(candidates, images);
}

/** Orders each candidate before its parent. A candidate with a child that stays is left out. */
function childrenFirst(
  candidates: readonly LocalImage[],
  all: readonly LocalImage[],
): LocalImage[] {
  const children = new Map<string, number>();
  for (const { ParentId = "" } of all) children.set(ParentId, (children.get(ParentId) ?? 0) + 1);
  const waiting = new Map<string, LocalImage>();
  const ordered: LocalImage[] = [];
  for (const candidate of candidates) {
    waiting.set(candidate.Id, candidate);
    let image: LocalImage | undefined = candidate;
    while (image !== undefined && (children.get(image.Id) ?? 0) === 0) {
      ordered.push(image);
      const parentId: string = image.ParentId ?? "";
      children.set(parentId, (children.get(parentId) ?? 0) - 1);
      image = waiting.get(parentId);
    }
  }
  return ordered;
}
