/** The flags of all commands that drain nodes. */
import { MINUTE_NS, NS_PER_MS } from "../../../shared/core/time.js";
import { positiveDuration } from "../../flags/amounts.js";
import type { FlagSet, FlagValues } from "../../flags/flag.js";
import { IGNORE_MINIMUM_FLAG } from "../../flags/min-available.js";
import { toggle } from "../../flags/numbers.js";
import type { DrainOptions } from "./drain.js";

export const DRAIN_FLAGS = {
  deadline: positiveDuration(
    "Stop remaining tasks after this time, even if their replacements are not running yet (ns|us|ms|s|m|h)",
  ),
  ...IGNORE_MINIMUM_FLAG,
  "take-volumes": toggle("Move the volumes of services with one replica to other nodes first"),
  timeout: positiveDuration("Give up if one step takes longer than this (default 30m)"),
} satisfies FlagSet;

export function drainOptions(
  flags: FlagValues<typeof DRAIN_FLAGS>,
  volumes: DrainOptions["volumes"] = "single",
): DrainOptions {
  return {
    deadlineNs: flags.deadline,
    ignoresMinimum: flags["ignore-min-available"] === true,
    volumes: flags["take-volumes"] === true ? volumes : undefined,
    limitMs: (flags.timeout ?? 30 * MINUTE_NS) / NS_PER_MS,
  };
}
