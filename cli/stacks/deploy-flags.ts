/** The flags of `skep deploy` and `skep stack deploy`. */
import { NS_PER_MS } from "../../shared/core/time.js";
import { PROGRESS_TIMEOUT_MS } from "../../shared/model/release.js";
import { BadValueError } from "../errors.js";
import { positiveDuration } from "../flags/amounts.js";
import { words } from "../flags/completion-sources.js";
import { type FlagSet, type FlagValues, single } from "../flags/flag.js";
import { toggle } from "../flags/numbers.js";
import { SHOW_VALUES_FLAG } from "../flags/show-values.js";
import { WAIT_FLAGS } from "../operations/apply-update.js";
import { FILE_FLAGS } from "./file-flags.js";

const IMAGE_RESOLUTIONS = ["always", "changed", "never"] as const;
export type ImageResolution = (typeof IMAGE_RESOLUTIONS)[number];

export const DEPLOY_FLAGS = {
  ...FILE_FLAGS,
  ...WAIT_FLAGS,
  ...SHOW_VALUES_FLAG,
  detach: toggle("Exit immediately instead of waiting for the stack services to converge", {
    short: "d",
  }),
  plan: toggle("Show what would change, and change nothing"),
  prune: toggle("Prune services that are no longer referenced"),
  "resolve-image": single<ImageResolution>(
    "string",
    'Query the registry to resolve image digest and supported platforms ("always", "changed", "never") (default "always")',
    parseResolution,
    { completion: words(...IMAGE_RESOLUTIONS) },
  ),
  rollback: toggle(
    "Undo the release if it fails (default for `skep deploy`; --rollback=false keeps it)",
  ),
  timeout: positiveDuration("Fail after this time without progress (default 10m)"),
  watch: toggle("Wait for the end of the watch period, and fail if the release does"),
  "with-registry-auth": toggle("Send registry authentication details to Swarm agents"),
} satisfies FlagSet;

function parseResolution(input: string): ImageResolution {
  const found = IMAGE_RESOLUTIONS.find((resolution) => resolution === input);
  if (found === undefined) throw new BadValueError(`must be ${IMAGE_RESOLUTIONS.join(", ")}`);
  return found;
}

export type DeployFlags = FlagValues<typeof DEPLOY_FLAGS>;

export function timeoutMsOf({ timeout }: Pick<DeployFlags, "timeout">): number {
  return timeout === undefined ? PROGRESS_TIMEOUT_MS : timeout / NS_PER_MS;
}
