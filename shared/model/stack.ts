/** A stack is the services, networks, secrets and configs with this label, as in Docker. */
export const STACK_LABEL = "com.docker.stack.namespace";

/** The name that the Compose file gives to an object of the stack. */
export function shortName(stack: string, name = ""): string {
  return name.startsWith(`${stack}_`) ? name.slice(stack.length + 1) : name;
}
