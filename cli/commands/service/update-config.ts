/** Update and rollback configuration from the `--update-…` and `--rollback-…` flags. */
import { SECOND_NS } from "../../../shared/core/time.js";
import type { RollbackConfig, UpdateConfig } from "../../../shared/docker-api/service-spec.js";
import type { FlagValues } from "../../flags/flag.js";
import { undefinedIfEmpty } from "../../omit-undefined.js";
import type { SHARED_FLAGS } from "./shared-flags.js";

type SharedValues = FlagValues<typeof SHARED_FLAGS>;

/**
 * Docker's defaults, sent with the first flag of a group: the API reads a missing number in a given
 * configuration as zero.
 */
const DEFAULTS = {
  Parallelism: 1,
  Delay: 0,
  Monitor: 5 * SECOND_NS,
  FailureAction: "pause",
  MaxFailureRatio: 0,
  Order: "stop-first",
} as const satisfies UpdateConfig;

/**
 * @param before the current configuration of the service
 * @returns undefined if no flag changes it
 */
export function updateConfigFrom(
  flags: SharedValues,
  before: UpdateConfig | undefined,
): UpdateConfig | undefined {
  const changes = undefinedIfEmpty({
    Parallelism: flags["update-parallelism"],
    Delay: flags["update-delay"],
    Monitor: flags["update-monitor"],
    // The daemon validates the value, and lists the valid values in its error.
    FailureAction: flags["update-failure-action"] as UpdateConfig["FailureAction"] | undefined,
    MaxFailureRatio: flags["update-max-failure-ratio"],
    Order: flags["update-order"] as UpdateConfig["Order"] | undefined,
  });
  return changes && { ...(before ?? DEFAULTS), ...changes };
}

export function rollbackConfigFrom(
  flags: SharedValues,
  before: RollbackConfig | undefined,
): RollbackConfig | undefined {
  const changes = undefinedIfEmpty({
    Parallelism: flags["rollback-parallelism"],
    Delay: flags["rollback-delay"],
    Monitor: flags["rollback-monitor"],
    FailureAction: flags["rollback-failure-action"] as RollbackConfig["FailureAction"] | undefined,
    MaxFailureRatio: flags["rollback-max-failure-ratio"],
    Order: flags["rollback-order"] as RollbackConfig["Order"] | undefined,
  });
  return changes && { ...(before ?? DEFAULTS), ...changes };
}
