/** Finds stored images, and who needs them. */
import { HOUR_MS } from "../../../../shared/core/time.js";
import { AmbiguousError, NotFoundError } from "../../../../shared/errors/cluster-error.js";
import type { NodeId, ServiceId } from "../../../../shared/model/ids.js";
import { serviceName } from "../../../../shared/model/service.js";
import {
  parseStoreReference,
  type StoredImage,
  storeNameOf,
} from "../../../../shared/model/stored-image.js";
import { imageNamed } from "../../../store/core/read-images.js";
import type { StoreView } from "../../../store/core/view.js";
import { allReleases } from "../../../store/records/core/read-releases.js";
import { ownImages } from "./own-images.js";
import { subjectOf } from "./referrers.js";

/**
 * An image or a blob to which nothing refers stays for this long, because a push or a deployment
 * may be about to use it.
 */
export const GRACE_MS = HOUR_MS;

/** The tags of a repository, sorted by their characters' codes. */
export function tagsOf(view: StoreView, repository: string): readonly string[] {
  return view
    .images()
    .flatMap(({ names }) => names.filter((name) => name.startsWith(`${repository}:`)))
    .map((name) => name.slice(repository.length + 1))
    .sort();
}

/**
 * @param reference a name with or without the host, a digest, or the beginning of one
 * @throws NotFoundError, AmbiguousError
 */
export function findImage(
  view: StoreView,
  reference: string,
): { readonly image: StoredImage; readonly name?: string } {
  const name = storeNameOf(reference);
  const named = reference.includes("@") ? undefined : imageNamed(view, name);
  if (named !== undefined) return { image: named, name };
  const start = `sha256:${reference.replace(/^(.*@)?(sha256:)?/, "")}`;
  const [image, ...more] = view.images().filter(({ id }) => id.startsWith(start));
  if (image === undefined || start === "sha256:") throw new NotFoundError("image", reference);
  if (more.length > 0) throw new AmbiguousError("image", reference, more.length + 1);
  return { image };
}

/**
 * The names of the services whose stored revisions or releases have an image, by its digest. Skep's
 * own services count even while they do not exist.
 */
export function usersOfImages(view: StoreView): ReadonlyMap<string, readonly string[]> {
  const users = new Map<string, string[]>();
  for (const id of view.servicesWithTasks()) {
    const service = view.service(id);
    const name = service === undefined ? id : serviceName(service.frame);
    for (const digest of digestsOf(view, id)) users.getOrInsert(digest, []).push(name);
  }
  const released = allReleases(view).flatMap(({ Services }) =>
    Services.map(({ Image, Name }) => [Name, Image] as const),
  );
  for (const [name, image] of [...released, ...ownImages(view)]) {
    const reference = parseStoreReference(image);
    const digest = reference && (reference.digest ?? imageNamed(view, storeNameOf(image))?.id);
    if (digest !== undefined) users.set(digest, [...new Set(users.get(digest)).add(name)]);
  }
  return users;
}

/** A worker reads only the images of services of which it has a task. */
export function imagesOfNode(view: StoreView, nodeId: NodeId): readonly StoredImage[] {
  const services = new Set(view.tasksOfNode(nodeId).map(({ serviceId }) => serviceId));
  return [...services]
    .flatMap((id) => [...digestsOf(view, id)])
    .map((digest) => view.image(digest))
    .filter((image) => image !== undefined);
}

export function mayRead(view: StoreView, nodeId: NodeId, digest: string): boolean {
  return hasBlob(imagesOfNode(view, nodeId), digest);
}

/**
 * Images without a name that no stored revision or release has. A referrer's name counts while its
 * subject is stored.
 */
export function expiredImages(view: StoreView, nowMs: number): readonly StoredImage[] {
  const images = view.images();
  const counts = (name: string): boolean => {
    const subject = subjectOf(name);
    return subject === undefined || view.image(subject) !== undefined || hasBlob(images, subject);
  };
  const old = images.filter(
    ({ names, updatedAtMs }) => nowMs - updatedAtMs >= GRACE_MS && !names.some(counts),
  );
  const users = old.length === 0 ? undefined : usersOfImages(view);
  return old.filter(({ id }) => users?.has(id) !== true);
}

/** The holders that are still managers. */
export function holdersOf(view: StoreView, { holders }: StoredImage): readonly NodeId[] {
  return holders.filter((id) => view.node(id)?.manager !== undefined);
}

function hasBlob(images: readonly StoredImage[], digest: string): boolean {
  return images.some(({ blobs }) => blobs.some((blob) => blob.digest === digest));
}

function digestsOf(view: StoreView, id: ServiceId): ReadonlySet<string> {
  const images = view.revisions(id).map(({ template }) => template.ContainerSpec?.Image ?? "");
  const digests = images.map((image) => parseStoreReference(image)?.digest);
  return new Set(digests.filter((digest) => digest !== undefined));
}
