/** Tells a client where autoscaling gives a service another number of replicas than the client may expect. */
import { formatDuration } from "../../../../shared/core/format-duration.js";
import type { ServiceFrame } from "../../../../shared/docker-api/service-spec.js";
import { autoscaleSettings } from "../../../../shared/features/autoscaling/core/settings.js";
import { replicaCount } from "../../../../shared/model/scaling.js";
import { type Service, serviceName } from "../../../../shared/model/service.js";
import type { AnsweredRequest } from "../../../api/core/service-rules.js";
import { changesOnlyReplicas } from "../../../api/services/core/manual-scale.js";

export function stoppedScalingWarnings({ frame }: Service): string[] {
  if (autoscaleSettings(frame) === undefined || replicaCount(frame) > 0) return [];
  return ["it has no replicas, and does not scale with its load until you scale it up."];
}

/** The number that the load last needed would otherwise stay unnoticed. */
export function endedScalingWarnings({ frame }: Service, before: Service | undefined): string[] {
  if (before === undefined || autoscaleSettings(frame) !== undefined) return [];
  const former = autoscaleSettings(before.frame);
  const replicas = replicaCount(frame);
  if (former === undefined || replicas !== replicaCount(before.frame) || replicas <= former.min)
    return [];
  return [
    `it no longer scales with its load, and keeps its ${replicas} replicas. For fewer, set deploy.replicas, or run \`skep service scale ${serviceName(frame)}=${former.min}\`.`,
  ];
}

/** @param frame as the file has it, with a number of replicas only if the file sets one */
export function outOfBoundsWarnings(frame: ServiceFrame): string[] {
  const settings = autoscaleSettings(frame);
  const asked = frame.Mode?.Replicated?.Replicas;
  if (settings === undefined || asked === undefined || asked === 0) return [];
  const { max, min } = settings;
  if (asked >= min && asked <= max) return [];
  return [
    `${serviceName(frame)}: it scales with its load from ${min} to ${max} replicas, so it does not get the ${asked} that its file asks for. Change ${asked > max ? "max" : "min"} in x-autoscale, or remove the number.`,
  ];
}

/** Says what has become of the number that a client has asked for. */
export function scaleWarnings({
  after,
  askedReplicas: asked,
  before,
  replacesSpec = false,
}: AnsweredRequest): string[] {
  const settings = autoscaleSettings(after.frame);
  if (settings === undefined || asked === undefined) return [];
  const name = serviceName(after.frame);
  const replicas = replicaCount(after.frame);
  const range = `from ${settings.min} to ${settings.max} replicas`;
  if (replicas === 0) return [];
  const isScaledByHand =
    !replacesSpec &&
    asked === replicas &&
    before?.revision === after.revision &&
    changesOnlyReplicas(after.frame, before.frame);
  if (isScaledByHand)
    return [
      `${name} goes on scaling with its load ${range}: it grows whenever the load needs it, and shrinks after ${formatDuration(settings.downAfter)} at the earliest. To keep at least ${replicas}, run \`skep service update --autoscale-min ${replicas} ${name}\`.`,
    ];
  // A client that has chosen no number sends the one that it has read, or the default.
  const hasChosen = asked !== replicaCount(before?.frame ?? {});
  if (!hasChosen || asked === replicas) return [];
  return [`${name} scales with its load ${range}, so it has ${replicas} and not ${asked}.`];
}
