/** The labels and names that tie objects to their stack. */
import type { Service } from "./service.js";

/** A stack is the services, networks, secrets and configs with this label, as in Docker. */
export const STACK_LABEL = "com.docker.stack.namespace";

/** The image as in the Compose file, without the digest that is added to it. */
export const IMAGE_LABEL = "com.docker.stack.image";

/** The name of the service's stack, which is empty outside of stacks. */
export function stackOf({ frame }: Pick<Service, "frame">): string {
  return frame.Labels?.[STACK_LABEL] ?? "";
}

/** The name that the Compose file gives to an object of the stack. */
export function shortName(stack: string, name = ""): string {
  return name.startsWith(`${stack}_`) ? name.slice(stack.length + 1) : name;
}
