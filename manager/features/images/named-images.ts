/** Tells nodes which images are needed, so that they do not remove them. */
import { listedImageName } from "../../../shared/model/image-name.js";
import type { Service } from "../../../shared/model/service.js";
import { shouldRun } from "../../../shared/model/task-state.js";
import type { FindNamedRequest, FindNamedResponse } from "../../../shared/rpc/images-rpc.js";
import type { StoreView } from "../../store/core/view.js";
import { ownImages } from "./core/own-images.js";

/**
 * Includes the images of the specs to which services may roll back, and of tasks that wait to
 * start.
 */
export function findNamedImages(view: StoreView, { images }: FindNamedRequest): FindNamedResponse {
  const serviceImages = view.services().flatMap((service) => imagesOf(view, service));
  const named = new Set([...serviceImages, ...ownImages(view).values()].map(listedImageName));
  return { named: images.filter((image) => named.has(listedImageName(image))) };
}

function imagesOf(view: StoreView, { id, previous, revision }: Service): readonly string[] {
  const numbers = new Set([revision, previous?.revision ?? revision]);
  for (const task of view.tasksOfService(id))
    if (shouldRun(task.desired)) numbers.add(task.revision);
  return [...numbers]
    .map((number) => view.revision(id, number)?.template.ContainerSpec?.Image)
    .filter((image) => image !== undefined);
}
