/** Keeps a service from starting on data that the service before it still writes to. */
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { dataHandOvers, type SpecChange, writtenSources } from "../../shared/model/hand-overs.js";
import { serviceName } from "../../shared/model/service.js";
import { canonicalText } from "../../shared/model/stable-hash.js";
import { STORE_HOST } from "../../shared/model/stored-image.js";
import type { CommandContext } from "../context.js";
import { UsageError } from "../errors.js";
import { findLiveTasks, waitUntilStopped } from "./live-tasks.js";

/**
 * For a deployment that prunes nothing. Different programs may well share a volume.
 * @throws UsageError if a service would run under both its former and its new name
 */
export function checkNoneRenamed(change: SpecChange): void {
  for (const { from, to, what } of dataHandOvers(change)) {
    const isInFiles = change.after.some(({ Name }) => Name === from.Name);
    if (isInFiles || programOf(from) !== programOf(to)) continue;
    throw new UsageError(
      `${serviceName(to)} looks like ${serviceName(from)} with a new name, and both would write to ${what}: add --prune to remove ${serviceName(from)} first, or keep it in the files to run both`,
    );
  }
}

function programOf({ TaskTemplate: task = {} }: ServiceSpec): string {
  const { Args = [], Command = [], Env = [], Image = "", Mounts = [] } = task.ContainerSpec ?? {};
  // A built image has the name of its service, and another digest after each build without a cache.
  const image = Image.startsWith(`${STORE_HOST}/`)
    ? Mounts.map(({ Target = "" }) => Target).sort()
    : Image.replace(/[:@][^/]*$/, "");
  const constraints = task.Placement?.Constraints ?? [];
  return canonicalText([image, Command, Args, Env.toSorted(), constraints]);
}

/**
 * Waits for the removed tasks that write to one of `sources`. An earlier command may have removed them.
 * @throws PartialFailureError if they do not stop
 */
export async function awaitFormerWriters(
  context: CommandContext,
  sources: readonly string[],
): Promise<void> {
  if (sources.length === 0) return;
  const { client } = context;
  await waitUntilStopped(context, "the removed tasks that write to the same data", async () => {
    const tasks = await findLiveTasks(client, {});
    const services = await client.request("GET /services");
    const running = new Set(
      services.filter(({ Spec }) => Spec.Mode?.Replicated?.Replicas !== 0).map(({ ID }) => ID),
    );
    return tasks.filter(
      ({ ServiceID = "", Spec }) =>
        !running.has(ServiceID) && writtenSources(Spec).some((one) => sources.includes(one)),
    );
  });
}
