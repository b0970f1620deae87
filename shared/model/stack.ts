/** A stack is the services, networks, secrets and configs with this label, as in Docker. */
export const STACK_LABEL = "com.docker.stack.namespace";
