/** What must hold once all operations have ended and the faults are repaired. */
import { isDeepStrictEqual } from "node:util";

import { stackContent } from "../../../manager/features/stacks/releases/core/stack-content.js";
import { historyOf } from "../../../manager/features/stacks/releases/deployments.js";
import { findOperation } from "../../../manager/leader/operations/core/read-operations.js";
import { servicesOf } from "../../../manager/store/core/stack-services.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { serviceName } from "../../../shared/model/service.js";
import type { CheckContext, Violation } from "../whole/check-context.js";
import { imageOf, runningTasks } from "./stack-state.js";
import { DATABASE, MIGRATION, SETUP, STACK, type Version, wantedRelease } from "./versions.js";

const ONE_RELEASE = "the stack ends in one release";

export function findEndViolation(
  context: CheckContext,
  versions: ReadonlyMap<string, Version>,
): Violation | undefined {
  const { view } = context;
  const present = describeServers(stackContent(view, STACK).specs);
  const history = historyOf(view, STACK);
  const { id = "", release } = history.at(-1)!;
  const detail = `${present.join(", ")} after release ${release.Number} (${release.Outcome}: ${release.Message ?? ""})`;
  if (view.serviceByName("shop_worker") === undefined)
    return { property: "no service stays deleted", detail };
  // Ctrl-C stops before the next service, and undoes nothing.
  const cancelledAt = history.findLastIndex((entry) => entry.release.Outcome === "interrupted");
  if (cancelledAt === history.length - 1 && findOperation(view, id)?.operation.IsCancelled === true)
    return undefined;
  // A deployment that a host has kept from finishing says so, and leaves the rest to the next one.
  const { outsideCause, reasonToKeep = "" } = findOperation(view, id)?.deployment?.failure ?? {};
  if (outsideCause !== undefined || /\bhost\b/.test(reasonToKeep)) return undefined;

  const version = [...versions.values()].find((candidate) =>
    isDeepStrictEqual(
      present,
      describeServers(wantedRelease(candidate).Services.map(({ Spec }) => Spec)),
    ),
  );
  if (version === undefined) return { property: ONE_RELEASE, detail };
  const deployed = versions.get(id);
  if (release.Outcome === "succeeded" && deployed !== undefined && deployed !== version)
    return { property: "a deployment that succeeds has deployed its version", detail };
  if (version.defect === undefined) {
    const deviation = findDeviatingTasks(context);
    return deviation === undefined
      ? undefined
      : { property: ONE_RELEASE, detail: `${deviation}; ${detail}` };
  }
  return isUnjudged(context, versions, version)
    ? undefined
    : { property: "a bad release is undone", detail };
}

/** An undo leaves the migration, the setup and an upgraded database as they are. */
function describeServers(specs: readonly ServiceSpec[]): string[] {
  return specs
    .filter(({ Name }) => Name !== DATABASE && Name !== MIGRATION && Name !== SETUP)
    .map(({ Mode = {}, Name = "", TaskTemplate }) => {
      const { Image, Mounts = [] } = TaskTemplate?.ContainerSpec ?? {};
      return [Name, ...Object.keys(Mode), Image, ...Mounts.map(({ Source }) => Source)].join(" ");
    })
    .sort();
}

function findDeviatingTasks(context: CheckContext): string | undefined {
  const { view, workers } = context;
  for (const { frame, id, revision } of servicesOf(view, STACK)) {
    const name = serviceName(frame);
    if (name === MIGRATION || name === SETUP) continue;
    const wanted = imageOf(view, { serviceId: id, revision });
    const images = runningTasks(context, name).map((task) => imageOf(view, task));
    const replicas = frame.Mode?.Replicated?.Replicas ?? workers.length;
    if (images.length !== replicas || images.some((image) => image !== wanted))
      return `${name} runs [${images.join(", ")}] instead of ${wanted}`;
  }
  return undefined;
}

/** A watch has no verdict if a newer release ends it, or if a host is lost for all its time. */
function isUnjudged(
  { view }: CheckContext,
  versions: ReadonlyMap<string, Version>,
  version: Version,
): boolean {
  const [id = ""] = [...versions].find(([, other]) => other === version) ?? [];
  const watchId = findOperation(view, id)?.operation.NextID ?? "";
  return findOperation(view, watchId)?.operation.State === "cancelled";
}
