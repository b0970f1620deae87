/** The image that the tasks of a revision run. */
import type { TaskTemplate } from "./assignment.js";
import { containerOptions } from "./container-options.js";
import { parseStoreReference } from "./stored-image.js";

export interface ImageRequest {
  readonly image: string;
  /** `<service>/<revision>`: tasks with the same one share a pull. */
  readonly revision: string;
  /** The values of the container options `platform` and `pull`. */
  readonly platform?: string | undefined;
  readonly pull?: string | undefined;
  /** Credentials to try, in this order; then the image is pulled without one. */
  readonly auths?: readonly string[];
}

export function imageRequestOf({
  revision,
  serviceId,
  template,
}: Pick<TaskTemplate, "revision" | "serviceId" | "template">): ImageRequest {
  const { platform, pull } = containerOptions(template.ContainerSpec);
  const image = template.ContainerSpec?.Image ?? "";
  // An image of the cluster has a digest, and is fetched whenever it is missing.
  const isStored = parseStoreReference(image) !== undefined;
  return {
    image,
    revision: `${serviceId}/${revision}`,
    platform,
    pull: isStored ? undefined : pull,
  };
}
