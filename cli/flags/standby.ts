/** `--standby` and `--standby-max-age`, which set labels for each named volume of a service. */
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { valueProblem } from "../../shared/model/settings/setting.js";
import { STANDBY } from "../../shared/model/settings/table/standby.js";
import {
  standbyLabel,
  standbyPolicyOf,
  standbySources,
} from "../../shared/model/standby/standby-policy.js";
import { localVolumes } from "../../shared/model/volumes/local-volumes.js";
import { BadValueError, UsageError } from "../errors.js";
import { type FlagSet, type FlagValues, single } from "./flag.js";
import { toggle } from "./numbers.js";

const { enabled, max_age: maxAge } = STANDBY.rows;

export const STANDBY_FLAGS = {
  standby: toggle("Keep a copy of the service's volumes on another host (=false ends that)"),
  "standby-max-age": single("duration", `${maxAge.summary} (default "1m")`, (text) => {
    const problem = text === "" ? undefined : valueProblem(maxAge, text);
    if (problem !== undefined) throw new BadValueError(problem);
    return text;
  }),
} satisfies FlagSet;

/**
 * Also removes the labels of volumes that the service no longer mounts. An empty age restores the default.
 * @throws UsageError
 */
export function withStandbyFlags(
  spec: ServiceSpec,
  { standby, "standby-max-age": age }: FlagValues<typeof STANDBY_FLAGS>,
  before?: ServiceSpec,
): ServiceSpec {
  const mounted = localVolumes(spec.TaskTemplate ?? {});
  if (standby === true && mounted.length === 0)
    throw new UsageError(
      "--standby needs a named volume on the host's disk, such as --mount source=data,target=/data",
    );
  const asking = mounted.filter((source) => standby ?? standbyPolicyOf(spec.Labels, source));
  if (age !== undefined && asking.length === 0)
    throw new UsageError("--standby-max-age needs --standby");
  const ended = standbySources(before?.Labels).filter(
    (source) => standby === false || !mounted.includes(source),
  );
  if (asking.length + ended.length === 0) return spec;

  const labels = new Map(Object.entries(spec.Labels ?? {}));
  for (const source of ended)
    for (const setting of STANDBY.settings) labels.delete(standbyLabel(source, setting));
  for (const source of asking) {
    if (standby === true) labels.set(standbyLabel(source, enabled), "true");
    if (age === "") labels.delete(standbyLabel(source, maxAge));
    else if (age !== undefined) labels.set(standbyLabel(source, maxAge), age);
  }
  return { ...spec, Labels: Object.fromEntries(labels) };
}
