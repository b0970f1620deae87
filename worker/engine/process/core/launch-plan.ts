/**
 * Converts a task's spec to the process to run: a pure function that rejects what processes do not
 * support.
 */
import type { ContainerSpec } from "../../../../shared/docker-api/container-spec.js";
import { InvalidArgumentError } from "../../../../shared/errors/cluster-error.js";
import { containerOptions } from "../../../../shared/model/container-options.js";
import {
  fillEnvironment,
  fillPlaceholders,
  type PlaceholderValues,
} from "../../../../shared/template/core/placeholders.js";

export interface LaunchPlan {
  /** Program and arguments; never empty. */
  readonly argv: readonly [string, ...string[]];
  /** The complete environment: none of the daemon's variables are inherited. */
  readonly env: Readonly<Record<string, string>>;
  /** Default: the task's own folder. */
  readonly dir?: string;
  /** `user` or `user:group`, by name or number. */
  readonly user?: string;
}

const SEARCH_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/**
 * @throws InvalidArgumentError if there is no command, or the spec uses features that processes do
 *   not support.
 */
export function planLaunch(spec: ContainerSpec, values: PlaceholderValues): LaunchPlan {
  const { Command: command = [] } = spec;
  // As in Docker, a command that is one empty string means that there is no entrypoint.
  const entrypoint = command.join() === "" ? [] : command;
  const [program, ...args] = [...entrypoint, ...(spec.Args ?? [])];
  if (program === undefined) {
    const image = spec.Image ?? "";
    throw new InvalidArgumentError(
      `the process engine does not support images: the service needs a command (that of image ${image} is not used)`,
    );
  }
  if ((spec.Mounts ?? []).length > 0) {
    throw new InvalidArgumentError(
      "the process engine does not support mounts: tasks use the host's files",
    );
  }
  const options = Object.keys(containerOptions(spec));
  if (options.length > 0)
    throw new InvalidArgumentError(`the process engine does not support ${options.join(", ")}`);
  const dir = fillPlaceholders(spec.Dir ?? "", values);
  const user = spec.User ?? "";
  return {
    argv: [program, ...args],
    env: environmentOf(spec, values),
    ...(dir === "" ? {} : { dir }),
    ...(user === "" ? {} : { user }),
  };
}

function environmentOf(spec: ContainerSpec, values: PlaceholderValues): Record<string, string> {
  const hostname = fillPlaceholders(spec.Hostname ?? "", values);
  const env: Record<string, string> = { PATH: SEARCH_PATH };
  if (hostname !== "") env["HOSTNAME"] = hostname;
  for (const entry of spec.Env ?? []) {
    const filled = fillEnvironment(entry, values);
    const split = filled.indexOf("=");
    // As in Docker, a name without a value removes the variable.
    if (split > 0) env[filled.slice(0, split)] = filled.slice(split + 1);
    else Reflect.deleteProperty(env, filled);
  }
  return env;
}
