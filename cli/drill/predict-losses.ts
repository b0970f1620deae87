/** Asks a manager what the loss of nodes would do. */
import type { JudgedLoss } from "../../shared/docker-api/drill.js";
import type { Query } from "../../shared/route-request.js";
import type { Client } from "../daemon/client.js";
import { withVerdicts } from "../earlier-releases/drill-verdicts.js";
import { explainMissingRoute } from "../earlier-releases/missing-routes.js";
import { compareNaturally } from "../output/human.js";

/** @returns the losses, sorted by name, as are their services and tasks */
export async function predictLosses(client: Client, query: Query): Promise<JudgedLoss[]> {
  const losses = await client
    .request("GET /skep/v1/drill", { query })
    .catch(explainMissingRoute("drills"));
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
