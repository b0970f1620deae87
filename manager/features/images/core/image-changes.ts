/** The changes of the state when an image is pushed, copied or removed. */
import { FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import type { AuditedClient } from "../../../../shared/model/audit-entry.js";
import type { NodeId } from "../../../../shared/model/ids.js";
import { STORE_HOST, type StoredImage } from "../../../../shared/model/stored-image.js";
import type { Change } from "../../../store/core/change.js";
import { imageNamed } from "../../../store/core/read-images.js";
import type { StoreView } from "../../../store/core/view.js";
import { findImage, holdersOf, usersOfImages } from "./image-use.js";

/** Every manager has the records in its memory. */
const IMAGES_MAX = 10_000;
const NAMES_MAX = 100;

export interface Push extends Pick<StoredImage, "blobs" | "holders" | "platforms"> {
  readonly digest: string;
  readonly name: string;
  readonly by: AuditedClient;
}

export interface CopiesReport {
  readonly nodeId: NodeId;
  readonly digest: string;
  readonly isHeld: boolean;
}

/** The same push again changes nothing. @throws FailedPreconditionError */
export function planPush(view: StoreView, push: Push): Change[] {
  const { blobs, digest: id, name, platforms } = push;
  const known = view.image(id);
  const formerlyNamed = imageNamed(view, name);
  const holders = [...new Set([...(known ? holdersOf(view, known) : []), ...push.holders])];
  const names = [...new Set([...(known?.names ?? []), name])];
  const byAdmin = push.by.role === "admin" ? [name] : [];
  const adminNames = [...new Set([...(known?.adminNames ?? []), ...byAdmin])];
  if (known === undefined && view.images().length >= IMAGES_MAX)
    throw new FailedPreconditionError(
      `the cluster has ${IMAGES_MAX} images, the limit: remove some with skep image rm IMAGE`,
    );
  if (names.length > NAMES_MAX)
    throw new FailedPreconditionError(`the image already has ${NAMES_MAX} names, the limit`);
  const isNamed = known === formerlyNamed && adminNames.length === known?.adminNames.length;
  if (isNamed && holders.every((holder) => known.holders.includes(holder))) return [];
  const times = { version: 0, createdAtMs: 0, updatedAtMs: 0 };
  return [
    ...(formerlyNamed === undefined || formerlyNamed === known
      ? []
      : [withoutName(formerlyNamed, name)]),
    { kind: "put-image", image: { id, ...times, names, adminNames, blobs, platforms, holders } },
  ];
}

export function planCopies(view: StoreView, { digest, isHeld, nodeId }: CopiesReport): Change[] {
  const image = view.image(digest);
  if (image === undefined || image.holders.includes(nodeId) === isHeld) return [];
  const others = holdersOf(view, image).filter((holder) => holder !== nodeId);
  const holders = isHeld ? [...others, nodeId] : others;
  return [{ kind: "put-image", image: { ...image, holders } }];
}

/**
 * Removes only the name if the image has further names, and otherwise the image.
 * @throws NotFoundError, AmbiguousError; FailedPreconditionError a stored revision needs the image
 */
export function planRemoval(view: StoreView, reference: string): Change {
  const { image, name } = findImage(view, reference);
  if (name !== undefined && image.names.length > 1) return withoutName(image, name);
  const users = usersOfImages(view).get(image.id);
  if (users === undefined) return { kind: "remove-image", imageId: image.id };
  throw new FailedPreconditionError(
    `the image ${name === undefined ? reference : `${STORE_HOST}/${name}`} is in use by ${users.join(", ")}, now or in a revision for a rollback`,
  );
}

function withoutName(image: StoredImage, name: string): Change {
  const others = (names: readonly string[]): string[] => names.filter((other) => other !== name);
  const changed = { ...image, names: others(image.names), adminNames: others(image.adminNames) };
  return { kind: "put-image", image: changed };
}
