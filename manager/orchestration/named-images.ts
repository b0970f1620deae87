/** Tells nodes which images services name: these are not removed when a node's disk fills up. */
import { engineImageName } from "../../shared/model/image-name.js";
import type { Service } from "../../shared/model/service.js";
import type { FindNamedRequest, FindNamedResponse } from "../../shared/rpc/images-rpc.js";
import type { StoreView } from "../store/core/view.js";

/** Includes the images of the specs to which services may roll back. */
export function findNamedImages(view: StoreView, { images }: FindNamedRequest): FindNamedResponse {
  const named = new Set(view.services().flatMap((service) => imagesOf(view, service)));
  return { named: images.filter((image) => named.has(engineImageName(image))) };
}

function imagesOf(view: StoreView, { id, previous, revision }: Service): readonly string[] {
  const numbers = previous === undefined ? [revision] : [revision, previous.revision];
  return numbers.flatMap((number) => {
    const image = view.revision(id, number)?.template.ContainerSpec?.Image;
    return image === undefined ? [] : [engineImageName(image)];
  });
}
