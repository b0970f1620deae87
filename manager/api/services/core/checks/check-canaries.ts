/** Checks that the settings of canaries fit each other and the service. */
import type { ServiceSpec } from "../../../../../shared/docker-api/service-spec.js";
import { invalidServiceLabel } from "../../../../../shared/errors/invalid-field.js";
import {
  CANARY_LABELS,
  canarySettings,
  ROUTED_CANARY_LABELS,
} from "../../../../../shared/model/canary.js";
import { isRouted } from "../../../../../shared/model/route.js";
import {
  localVolumes,
  VOLUMES_STAY_LABEL,
  volumesStay,
} from "../../../../../shared/model/volumes/local-volumes.js";

/** @throws InvalidArgumentError */
export function checkCanaries(spec: ServiceSpec): void {
  const { Labels: labels = {}, Mode: mode, TaskTemplate: template = {} } = spec;
  const refuse = (label: string, problem: string): never => {
    throw invalidServiceLabel(label, problem);
  };
  const { count } = CANARY_LABELS;
  for (const label of Object.values(CANARY_LABELS)) {
    if (label === count || labels[label] === undefined) continue;
    if (labels[count] === undefined) refuse(label, `it needs a number of canaries (${count})`);
    if (ROUTED_CANARY_LABELS.includes(label) && !isRouted(spec))
      refuse(label, "it needs a route, because only routers select and count requests");
  }
  const { abortAfter = Infinity, promoteAfter = 0 } = canarySettings(spec);
  if (abortAfter <= promoteAfter)
    refuse(
      CANARY_LABELS.abortAfter,
      `it must be longer than ${CANARY_LABELS.promoteAfter}, or no canary is ever promoted`,
    );
  if (canarySettings(spec).count === 0) return;
  if (mode?.Replicated === undefined)
    refuse(count, "canaries are additional tasks, which global services and jobs cannot have");
  const [volume] = volumesStay(labels) ? localVolumes(template) : [];
  if (volume !== undefined)
    refuse(
      count,
      `the tasks stay with their volume ${volume}, which a promoted canary would not have; set ${VOLUMES_STAY_LABEL}=false if its content may be lost`,
    );
}
