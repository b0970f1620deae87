/** What `cluster check` takes from the cluster's own list of problems. */
import type { Problem } from "../../shared/docker-api/problem.js";
import { isSilenced } from "../../shared/model/status-text.js";
import { printable } from "../../shared/printable-text.js";
import { unless } from "../optional-answer.js";
import { problemsWithoutList } from "./earlier-releases.js";
import { type Fleet, get } from "./fleet.js";
import type { FoundCluster } from "./running-cluster.js";

/**
 * Only these kinds of problems fail the check. Scripts rely on the exit status being about hosts
 * and certificates, and not about what is deployed.
 */
const NODE_KINDS = ["node.down", "node.network"];
const CERTIFICATE_KINDS = ["certificate.client", "certificate.root"];

export interface ListedProblems {
  readonly nodes: readonly string[];
  readonly certificates: readonly string[];
  /** The other problems, which do not fail the check. */
  readonly notes: readonly string[];
}

export const NOTHING_LISTED: ListedProblems = { nodes: [], certificates: [], notes: [] };

export async function listedProblems(fleet: Fleet, found: FoundCluster): Promise<ListedProblems> {
  const list = await unless(
    "refused",
    fleet.onManager(found.managers, (client) => get(client, "GET /skep/v1/problems")),
  );
  if (list === undefined) return { ...(await problemsWithoutList(fleet, found)), notes: [] };
  // The check is about this moment, so it includes pending problems. It also includes silenced
  // problems, because silencing does not make a host work.
  const present = [...list.Open, ...list.Pending].filter(({ Recovering }) => !Recovering);
  const nodes = present.filter(
    (problem) => NODE_KINDS.includes(problem.Kind) || isFullDisk(problem),
  );
  const certificates = present.filter(({ Kind }) => CERTIFICATE_KINDS.includes(Kind));
  const others = present.filter(
    (problem) => !nodes.includes(problem) && !certificates.includes(problem),
  );
  return {
    nodes: nodes.map(withRemedy),
    certificates: certificates.map(withRemedy),
    notes: others
      .filter((problem) => !isSilenced(problem))
      .map(({ Cause }) => `note: ${printable(Cause)} (see \`skep status\`)`),
  };
}

/** A host whose disk is only nearly full still works. */
function isFullDisk({ Kind, Severity }: Problem): boolean {
  return Kind === "node.disk" && Severity === "critical";
}

function withRemedy({ Cause, Remedy }: Problem): string {
  return printable(`${Cause}. ${Remedy}`);
}
