/** The image that the tasks of a revision run. */
import type { TaskTemplate } from "./assignment.js";

export interface ImageRequest {
  readonly image: string;
  /** `<service>/<revision>`: tasks with the same one share a pull. */
  readonly revision: string;
  /** Credentials to try, in this order; then the image is pulled without one. */
  readonly auths?: readonly string[];
}

export function imageRequestOf({
  revision,
  serviceId,
  template,
}: Pick<TaskTemplate, "revision" | "serviceId" | "template">): ImageRequest {
  return { image: template.ContainerSpec?.Image ?? "", revision: `${serviceId}/${revision}` };
}
