/** Validates the labels of canaries, and that the service can have any. */
import type { ServiceSpec } from "../../../../shared/docker-api/service-spec.js";
import { InvalidArgumentError } from "../../../../shared/errors/cluster-error.js";
import { CANARY_LABELS, canarySettings } from "../../../../shared/model/canary.js";
import {
  localVolumes,
  VOLUMES_STAY_LABEL,
  volumesStay,
} from "../../../../shared/model/local-volumes.js";
import { isRouted } from "../../../../shared/model/route.js";

const PERCENTAGE = "must be a percentage from 0 to 100, with up to two decimals";
const FORMS = [
  ["share", PERCENTAGE],
  ["maxErrors", PERCENTAGE],
  ["header", "must be NAME=VALUE, with a value of letters, digits and . _ ~ @ + = : / -"],
] as const;

/** @throws InvalidArgumentError */
export function checkCanaries(spec: ServiceSpec): void {
  const { Labels: labels = {}, Mode: mode, TaskTemplate: template = {} } = spec;
  const refuse = (label: string, problem: string): never => {
    const value = JSON.stringify(labels[label]);
    throw new InvalidArgumentError(`invalid label ${label}=${value}: ${problem}`);
  };
  const { count } = CANARY_LABELS;
  const known: readonly string[] = Object.values(CANARY_LABELS);
  for (const label of Object.keys(labels))
    if (label.startsWith(`${count}.`) && !known.includes(label))
      refuse(label, `the labels of canaries are ${known.join(", ")}`);
  const settings = canarySettings(spec);
  if (settings.count === 0 && (labels[count] ?? "0") !== "0")
    refuse(count, "must be a number of tasks");
  for (const [setting, form] of FORMS) {
    const label = CANARY_LABELS[setting];
    if (labels[label] === undefined) continue;
    if (settings[setting] === undefined) refuse(label, form);
    if (labels[count] === undefined) refuse(label, `it needs a number of canaries (${count})`);
    if (!isRouted(spec))
      refuse(label, "it needs a route, because only routers select and count requests");
  }
  if (settings.count === 0) return;
  if (mode?.Replicated === undefined)
    refuse(count, "canaries are additional tasks, which global services and jobs cannot have");
  const [volume] = volumesStay(labels) === false ? [] : localVolumes(template);
  if (volume !== undefined)
    refuse(
      count,
      `the tasks stay with their volume ${volume}, which a promoted canary would not have; set ${VOLUMES_STAY_LABEL}=false if its content may be lost`,
    );
}
