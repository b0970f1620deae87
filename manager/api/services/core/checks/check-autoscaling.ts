/** Checks the settings of autoscaling, and decides what a client's number of replicas means for such a service. */
import { formatDuration } from "../../../../../shared/core/format-duration.js";
import { SECOND_MS } from "../../../../../shared/core/time.js";
import type { ServiceFrame, ServiceSpec } from "../../../../../shared/docker-api/service-spec.js";
import {
  InvalidFieldError,
  invalidServiceLabel,
} from "../../../../../shared/errors/invalid-field.js";
import {
  type AutoscaleSettings,
  autoscaleSettings,
} from "../../../../../shared/features/autoscaling/core/settings.js";
import { AUTOSCALE } from "../../../../../shared/features/autoscaling/core/settings.js";
import { requestedMinimum } from "../../../../../shared/model/availability.js";
import { comparableSpec } from "../../../../../shared/model/comparable-spec.js";
import { isRouted } from "../../../../../shared/model/route.js";
import { replicaCount, withReplicas } from "../../../../../shared/model/scaling.js";
import { isScheduled } from "../../../../../shared/model/schedule.js";
import { type Service, serviceName } from "../../../../../shared/model/service.js";
import { canonicalText } from "../../../../../shared/model/stable-hash.js";
import {
  localVolumes,
  VOLUMES_STAY_LABEL,
  volumesAreReplicated,
  volumesStay,
} from "../../../../../shared/model/volumes/local-volumes.js";

const LABELS = AUTOSCALE.labels;
/** The load must be able to exceed the target by more than the tolerance of 10 %. */
const CPU_TARGET_MAX = 85;
/** A command line reads a spec and writes it back within this time, also over a slow connection. */
const READ_TO_WRITE_MS = 10 * SECOND_MS;

/** @throws InvalidArgumentError */
export function checkAutoscaling(spec: ServiceSpec): void {
  const { Labels: labels = {} } = spec;
  const given = Object.values(LABELS).find((label) => labels[label] !== undefined);
  if (given !== undefined && labels[LABELS.max] === undefined)
    throw invalidServiceLabel(given, `autoscaling needs a maximum of replicas: ${howToAdd("max")}`);
  const settings = autoscaleSettings(spec);
  if (settings === undefined) return;
  if (spec.Mode?.Replicated === undefined || isScheduled(spec))
    throw invalidServiceLabel(LABELS.max, "global services and jobs cannot scale with their load");
  checkBounds(spec, settings);
  checkTargets(spec, settings);
  checkVolumes(spec);
}

function checkBounds(spec: ServiceSpec, { max, min }: AutoscaleSettings): void {
  if (min > max)
    throw invalidServiceLabel(LABELS.min, `the minimum (${min}) is above the maximum (${max})`);
  const minimumReady = requestedMinimum(spec);
  if (min < minimumReady)
    throw invalidServiceLabel(
      LABELS.min,
      `the minimum of replicas (${min}) is below the minimum of ready tasks (${minimumReady})`,
    );
}

function checkTargets(spec: ServiceSpec, { cmd, cpu, perTask, requests }: AutoscaleSettings): void {
  if (cmd !== undefined && perTask === undefined)
    throw invalidServiceLabel(
      LABELS.cmd,
      `the command needs the part of its number that one task handles: ${howToAdd("perTask")}`,
    );
  if (cmd === undefined && perTask !== undefined)
    throw invalidServiceLabel(LABELS.perTask, `it needs a command: ${howToAdd("cmd")}`);
  if (cpu === undefined && requests === undefined && cmd === undefined)
    throw invalidServiceLabel(
      LABELS.max,
      "autoscaling needs a target: add --autoscale-cpu, --autoscale-requests or --autoscale-cmd, or cpu, requests or cmd to x-autoscale",
    );
  if (requests !== undefined && !isRouted(spec))
    throw invalidServiceLabel(
      LABELS.requests,
      "it needs a route, because only routers count requests",
    );
  const hasCpuLimit = (spec.TaskTemplate?.Resources?.Limits?.NanoCPUs ?? 0) > 0;
  if (cpu !== undefined && cpu > CPU_TARGET_MAX && hasCpuLimit)
    throw invalidServiceLabel(
      LABELS.cpu,
      `a task cannot use more than its CPU limit, so the target must be at most ${CPU_TARGET_MAX}%`,
    );
}

function checkVolumes({ Labels: labels, TaskTemplate: template = {} }: ServiceSpec): void {
  const [volume] = localVolumes(template);
  if (volume === undefined || (!volumesStay(labels) && !volumesAreReplicated(labels))) return;
  throw invalidServiceLabel(
    LABELS.max,
    `each replica has its own data in the volume ${volume}, which a removed replica would leave behind; keep the data in a database or a shared volume, or set ${VOLUMES_STAY_LABEL}=false if it may be lost`,
  );
}

function howToAdd(id: keyof typeof AUTOSCALE.rows): string {
  const { flag = "", key = "" } = AUTOSCALE.rows[id];
  return `add --${flag}, or ${key} to x-autoscale`;
}

/**
 * Whether a client scales the service by hand. In any other update, the number in the spec is only what the
 * client has read or what its file says, and the load may have changed since.
 */
export function changesOnlyReplicas(frame: ServiceFrame, present: ServiceFrame): boolean {
  const otherwise = withReplicas(frame, replicaCount(present));
  return canonicalText(comparableSpec(otherwise)) === canonicalText(comparableSpec(present));
}

/**
 * Whether a number may only be what Docker's command line has read before the autoscaler changed it. That
 * client sends the same spec for an empty update as for `service scale`, and cannot send `keepReplicas`.
 */
export function mayBeOutdated(
  { scaling }: Service,
  request: { readonly replicas: number; readonly atMs: number; readonly by: string | undefined },
): boolean {
  if (request.by?.startsWith("Docker-Client/") !== true) return false;
  return (scaling?.changes ?? []).some(
    ({ atMs, from }) => from === request.replicas && request.atMs - atMs < READ_TO_WRITE_MS,
  );
}

/** @throws InvalidArgumentError the autoscaler would take the number back */
export function checkManualScale(frame: ServiceFrame): void {
  const settings = autoscaleSettings(frame);
  const replicas = replicaCount(frame);
  if (settings === undefined || replicas === 0) return;
  const { max, min } = settings;
  if (replicas >= min && replicas <= max) return;
  const name = serviceName(frame);
  const bound = replicas > max ? "max" : "min";
  throw new InvalidFieldError(
    "Mode.Replicated.Replicas",
    `service ${name} scales with its load from ${min} to ${max} replicas, so it cannot have ${replicas}: first run \`skep service update --autoscale-${bound} ${replicas} ${name}\``,
  );
}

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

interface ScaleRequest {
  /** Undefined if the request has no number. */
  readonly askedReplicas?: number | undefined;
  readonly replacesSpec?: boolean;
}

/** Says what has become of the number that a client has asked for. */
export function scaleWarnings(
  after: Service,
  before: Service | undefined,
  { askedReplicas: asked, replacesSpec = false }: ScaleRequest,
): string[] {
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
