/**
 * The cgroup through which the tasks of a service are frozen. The runtime takes a container whose own cgroup
 * is frozen for paused, and fails its health checks and `exec`. Below a frozen parent, these only wait.
 */

const GROUP = /[/-]pooled_[\w-]+(?:\.slice)?$/;

/** @param parent the engine's name for the cgroup of all tasks */
export function freezerGroup(parent: string, serviceId: string): string {
  const isSlice = parent.endsWith(".slice") && !parent.startsWith("/");
  return isSlice
    ? parent.replace(/\.slice$/, `-pooled_${serviceId}.slice`)
    : `${parent}/pooled_${serviceId}`;
}

export function isFreezerGroup(cgroup: string): boolean {
  return GROUP.test(cgroup);
}

/** A container that is no task, or runs on a host without a cgroup of all tasks, is frozen by itself. */
export function cgroupToFreeze(ofContainer: string): string {
  const parent = ofContainer.slice(0, ofContainer.lastIndexOf("/"));
  return isFreezerGroup(parent) ? parent : ofContainer;
}
