/** A one-off task runs a command once, with the settings of a service. It has a temporary service of its own. */
import type { Labels } from "./settings/setting.js";

/** On the temporary service and on its container: the name of the service whose settings it has. */
export const ONE_OFF_LABEL = "skep.one-off";
/** With the usual label of a stack, deployments would count and prune the temporary service. */
export const ONE_OFF_STACK_LABEL = "skep.one-off.stack";

/** An earlier manager would run it as a job, and an earlier agent would never close its input. */
export const ONE_OFF_FORMAT = 9;

export function isOneOff(labelled: { readonly Labels?: Labels } | undefined): boolean {
  return labelled?.Labels?.[ONE_OFF_LABEL] !== undefined;
}
