/** Checks the settings of autoscaling, and the number of replicas that a client asks for. */
import type { ServiceFrame, ServiceSpec } from "../../../../shared/docker-api/service-spec.js";
import { InvalidFieldError, invalidServiceLabel } from "../../../../shared/errors/invalid-field.js";
import {
  AUTOSCALE,
  type AutoscaleSettings,
  autoscaleSettings,
} from "../../../../shared/features/autoscaling/core/settings.js";
import { requestedMinimum } from "../../../../shared/model/availability.js";
import { isRouted } from "../../../../shared/model/route.js";
import { replicaCount } from "../../../../shared/model/scaling.js";
import { isScheduled } from "../../../../shared/model/schedule.js";
import { serviceName } from "../../../../shared/model/service.js";
import {
  localVolumes,
  VOLUMES_STAY_LABEL,
  volumesAreReplicated,
  volumesStay,
} from "../../../../shared/model/volumes/local-volumes.js";

const LABELS = AUTOSCALE.labels;
/** The load must be able to exceed the target by more than the tolerance of 10 %. */
const CPU_TARGET_MAX = 85;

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
 * Only a number that a client has chosen by hand can be out of bounds.
 * @throws InvalidArgumentError the autoscaler would take the number back
 */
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
