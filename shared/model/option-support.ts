/** Whether a node can run a task with its container options. The scheduler and the agent both ask. */
import type { NodeDescription } from "../docker-api/node-spec.js";
import { gpusAmong, isCdiName } from "./cdi-devices.js";
import { type ContainerOptions, privilegedOption } from "./container-options.js";

/**
 * An earlier leader would place a task on a node that ignores its options. Release 0.3.0 is the
 * first to read this format.
 */
const OPTIONS_FORMAT = 5;
/** The agents that read this format know the option `settings`. */
const SETTINGS_FORMAT = 11;

/** @returns what the node lacks, as a noun; undefined if it can run the task */
export function missingSupport(
  { ContainerOptions: support, Release }: NodeDescription,
  options: ContainerOptions,
): string | undefined {
  const names = Object.keys(options);
  if (names.length === 0) return undefined;
  if (support === undefined)
    return `support for ${names.join(", ")} (it needs Docker and Skep 0.3.0 or later)`;
  // An agent asks without its own release.
  if (options.settings !== undefined && (Release?.StateFormat ?? SETTINGS_FORMAT) < SETTINGS_FORMAT)
    return "support for settings in volumes (it needs a release of Skep after 0.5.0)";
  const { Devices = [], Privileged = false, Runtimes = [] } = support;
  const { devices = [], gpus, runtime } = options;
  const privileged = privilegedOption(options);
  if (privileged !== undefined && !Privileged)
    return `consent to ${privileged} (skepd --privileged-tasks allow)`;
  // Engines do not list the shims of containerd, which they find by such names.
  if (runtime !== undefined && !Runtimes.includes(runtime) && !/\.v\d+$/.test(runtime))
    return `runtime ${runtime}`;
  if (gpus === "all" && gpusAmong(Devices).length === 0) return "CDI device of the class gpu";
  const device = devices.find((name) => isCdiName(name) && !Devices.includes(name));
  return device === undefined ? undefined : `CDI device ${device}`;
}

/** @returns why a cluster with these managers cannot have container options */
export function managersSupportProblem(managers: readonly NodeDescription[]): string | undefined {
  const earlier = managers.find(
    ({ Hostname, Release }) =>
      Hostname !== undefined && (Release?.StateFormat ?? 1) < OPTIONS_FORMAT,
  );
  return (
    earlier &&
    `container options need Skep 0.3.0 or later on all managers: upgrade ${earlier.Hostname ?? ""}`
  );
}
