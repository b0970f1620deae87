/** Stores and removes the records of the cluster's images. */
import { NotFoundError } from "../../../../shared/errors/cluster-error.js";
import type { StoredImage } from "../../../../shared/model/stored-image.js";
import type { Draft } from "../draft.js";

export function putImage(draft: Draft, image: StoredImage): void {
  const { state, sequence, atMs } = draft;
  const before = state.image(image.id);
  const times = { createdAtMs: before?.createdAtMs ?? atMs, updatedAtMs: atMs };
  draft.setImage(image.id, before, { ...image, ...times, version: sequence });
}

export function removeImage(draft: Draft, id: string): void {
  const image = draft.state.image(id);
  if (image === undefined) throw new NotFoundError("image", id);
  draft.setImage(id, image, undefined);
}
