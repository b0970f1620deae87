/** What a command says when the manager, or the leader behind it, has a release up to 0.4.0 without the route that it needs. */
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import { UsageError } from "../errors.js";
import { isUnknownRoute } from "../optional-answer.js";

const REFUSALS = {
  "problems and operations": {
    ErrorClass: FailedPreconditionError,
    message: "this manager has an earlier release: run `skep cluster upgrade` first",
  },
  deployments: {
    ErrorClass: UsageError,
    message:
      "this manager has an earlier release of Skep, which cannot carry out deployments: run `skep cluster upgrade`, or use the `skep` of its release",
  },
  "one-off tasks": {
    ErrorClass: UsageError,
    message: "`skep run` needs a newer release of Skep on every manager",
  },
  reboots: {
    ErrorClass: FailedPreconditionError,
    message: "the managers have an earlier release: run `skep cluster upgrade` first",
  },
  "plans of drains": {
    ErrorClass: FailedPreconditionError,
    message: "this manager cannot plan a drain yet: run `skep cluster upgrade` first",
  },
  "drains with volumes": {
    ErrorClass: FailedPreconditionError,
    message:
      "these managers cannot take volumes along by themselves: run `skep cluster upgrade` first, or move each volume with `skep volume move --stop --to NODE VOLUME`",
  },
  "switches of encryption": {
    ErrorClass: FailedPreconditionError,
    message:
      "these managers cannot switch the encryption of a network: run `skep cluster upgrade` first",
  },
  drills: { ErrorClass: UsageError, message: "this manager has no drills yet: update its skepd" },
  "live drills": {
    ErrorClass: UsageError,
    message: "the leader has no drills yet: update its skepd",
  },
};

/** @returns a handler for `catch`, which throws the feature's refusal if the route is missing, and any other error unchanged */
export function explainMissingRoute(feature: keyof typeof REFUSALS): (error: unknown) => never {
  return (error) => {
    if (!isUnknownRoute(error)) throw error;
    const { ErrorClass, message } = REFUSALS[feature];
    throw new ErrorClass(message, { cause: error });
  };
}

/**
 * Awaits the answer of a route that needs the records of volumes and their copies.
 * @param purpose what the command does, such as `inspect a volume`
 * @throws UsageError if the route is missing
 */
export async function explainMissingVolumeRoute<T>(
  purpose: string,
  answer: Promise<T>,
): Promise<T> {
  try {
    return await answer;
  } catch (cause) {
    if (!isUnknownRoute(cause)) throw cause;
    throw new UsageError(
      `the managers need a newer release of Skep to ${purpose}: see 'skep cluster upgrade --help'`,
      { cause },
    );
  }
}
