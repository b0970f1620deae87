/** Asks a manager what the loss of nodes would do. */
import type { Finding, JudgedLoss, Loss } from "../../shared/docker-api/drill.js";
import type { Query } from "../../shared/docker-api/route-request.js";
import { unchecked, verdictsOf } from "../../shared/model/verdict.js";
import type { Client } from "../daemon/client.js";
import { DaemonResponseError, UsageError } from "../errors.js";
import { compareNaturally } from "../output/human.js";

/** @returns the losses, sorted by name, as are their services and tasks */
export async function predictLosses(client: Client, query: Query): Promise<JudgedLoss[]> {
  const losses = await client
    .request("GET /skep/v1/drill", { query })
    .catch(earlierRelease("this manager"));
  const byName = (a: { Name: string }, b: { Name: string }): number =>
    compareNaturally(a.Name, b.Name);
  return losses
    .map((loss) => ({
      ...withVerdicts(loss),
      Services: loss.Services.toSorted(byName),
      Tasks: loss.Tasks.toSorted(byName),
    }))
    .sort(byName);
}

/**
 * A manager of an earlier release sends no verdicts. Its `Survives` may be wrong either way, so the
 * loss counts as unchecked.
 */
function withVerdicts(loss: Loss): JudgedLoss {
  const { Findings, Stacks, Verdict } = loss;
  if (Findings && Stacks && Verdict) return { ...loss, Findings, Stacks, Verdict };
  const finding: Finding = {
    Subject: "the cluster",
    Stacks: [],
    ...unchecked("not-tried", "this manager has no verdicts yet", "run `skep cluster upgrade`"),
  };
  return { ...loss, ...verdictsOf([finding], []) };
}

/**
 * Explains that a manager has no drills. It checks the daemon's code, because a missing node has
 * the same HTTP status as a missing route.
 */
export function earlierRelease(manager: string): (error: unknown) => never {
  return (error) => {
    if (error instanceof DaemonResponseError && error.daemonCode === "unknown-route")
      throw new UsageError(`${manager} has no drills yet: update its skepd`);
    throw error;
  };
}
