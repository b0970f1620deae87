/** Makes the changes of a deployment or a rollback under its lease, and stores how they ended. */
import type { DeploymentEnd, DeploymentResult } from "../../../shared/docker-api/release.js";
import { ClusterError, FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import type { CommandContext } from "../../context.js";
import { unless } from "../../optional-answer.js";
import type { Lease } from "./lease.js";

/** It checks everything and changes nothing, and returns the function that makes the changes. */
export type Prepare = (context: CommandContext, leaseId?: string) => Promise<() => Promise<void>>;

export type Ending =
  | { readonly kind: "done"; readonly result: DeploymentResult }
  | {
      readonly kind: "interrupted";
      readonly error: unknown;
      readonly result: DeploymentResult | undefined;
    }
  /** Without a result, no manager could be reached, and the lease expires. */
  | {
      readonly kind: "failed";
      readonly error: ClusterError;
      readonly result: DeploymentResult | undefined;
    };

/**
 * @param planned the outcome if nothing fails, and the rollback if something does
 * @throws what `prepare` throws; FailedPreconditionError the lease was lost
 */
export async function makeRelease(
  lease: Lease,
  prepare: Prepare,
  planned: Pick<DeploymentEnd, "Outcome" | "RollbackID">,
): Promise<Ending> {
  const { context } = lease;
  const change = await prepare(context, lease.id).catch(async (error: unknown) => {
    await unless("failed", lease.end({ Outcome: "refused" }));
    throw error;
  });
  try {
    await change();
    context.interrupted.throwIfAborted();
  } catch (error) {
    if (context.interrupted.aborted || !(error instanceof ClusterError)) {
      const result = await unless(
        "failed",
        lease.end({ Outcome: "interrupted", Message: "its client was stopped" }),
      );
      return { kind: "interrupted", error, result };
    }
    // The indented lines have the output of tasks, which must not be stored.
    const Message = error.message
      .split("\n")
      .filter((line) => !line.startsWith(" "))
      .join("\n");
    const result = await unless("failed", lease.end({ ...planned, Outcome: "failed", Message }));
    return { kind: "failed", error, result };
  }
  const result = await lease.end({ Outcome: planned.Outcome });
  if (result.Release === undefined || (result.IsStored && result.Release.Outcome === "interrupted"))
    throw new FailedPreconditionError(
      "this deployment lost its lease before its end, so the stack may have changed since: see `skep history`",
    );
  return { kind: "done", result };
}
