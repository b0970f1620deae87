/** Keeps a renamed service from starting on data that it still writes to under its former name. */
import type { ServiceSpec } from "../../../../../../shared/docker-api/service-spec.js";
import { FailedPreconditionError } from "../../../../../../shared/errors/cluster-error.js";
import { dataHandOvers, type SpecChange } from "../../../../../../shared/model/hand-overs.js";
import { serviceName } from "../../../../../../shared/model/service.js";
import { canonicalText } from "../../../../../../shared/model/stable-hash.js";
import { STORE_HOST } from "../../../../../../shared/model/stored-image.js";

/**
 * Checks a deployment that prunes nothing. Only the same program is refused, because different programs may well share a volume.
 * @throws FailedPreconditionError if a service would run under both its former and its new name
 */
export function checkNoneRenamed(change: SpecChange): void {
  for (const { from, to, what } of dataHandOvers(change)) {
    const isInFiles = change.after.some(({ Name }) => Name === from.Name);
    if (isInFiles || programOf(from) !== programOf(to)) continue;
    throw new FailedPreconditionError(
      `${serviceName(to)} looks like ${serviceName(from)} with a new name, and both would write to ${what}: add --prune to remove ${serviceName(from)} first, or keep it in the files to run both`,
    );
  }
}

/** Returns a text that is equal for two specs that run the same program, in whichever version. */
function programOf({ TaskTemplate: task = {} }: ServiceSpec): string {
  const { Args = [], Command = [], Env = [], Image = "", Mounts = [] } = task.ContainerSpec ?? {};
  // A built image has the name of its service, and another digest after each build without a cache.
  const image = Image.startsWith(`${STORE_HOST}/`)
    ? Mounts.map(({ Target = "" }) => Target).sort()
    : Image.replace(/[:@][^/]*$/, "");
  const constraints = task.Placement?.Constraints ?? [];
  return canonicalText([image, Command, Args, Env.toSorted(), constraints]);
}
