/** The environment variables that name a task's generic resources, as in Docker. */
import type { GenericShare } from "../../../shared/model/task.js";

/**
 * `DOCKER_RESOURCE_GPU=UUID1,UUID2` for named resources, `DOCKER_RESOURCE_SSD=2` for discrete ones.
 */
export function genericEnvironment(shares: readonly GenericShare[]): readonly string[] {
  return shares.map(({ kind, count, names }) => {
    const value = names === undefined ? String(count) : names.join(",");
    return `DOCKER_RESOURCE_${kind.toUpperCase()}=${value}`;
  });
}
