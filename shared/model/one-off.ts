/** A one-off task runs a command once, with the settings of a service. It has a temporary service of its own. */
import type { Labels } from "./settings/setting.js";

/**
 * The temporary service and its container have this label. Its value names the service whose
 * settings the task has.
 */
export const ONE_OFF_LABEL = "skep.one-off";
/**
 * Names the stack of a one-off task. If the temporary service had the usual label of a stack,
 * deployments would count and prune it.
 */
export const ONE_OFF_STACK_LABEL = "skep.one-off.stack";

/**
 * The first format with one-off tasks. An earlier manager would run such a task as a job, and an
 * earlier agent would never close its input.
 */
export const ONE_OFF_FORMAT = 9;

export function isOneOff(labelled: { readonly Labels?: Labels } | undefined): boolean {
  return labelled?.Labels?.[ONE_OFF_LABEL] !== undefined;
}
