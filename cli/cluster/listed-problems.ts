/** What `cluster check` takes from the cluster's own list of problems. */
import { X509Certificate } from "node:crypto";

import type { ShownClientCertificate } from "../../shared/docker-api/client-certificate.js";
import type { Problem } from "../../shared/docker-api/problem.js";
import { isSilenced } from "../../shared/model/status-text.js";
import { printable } from "../../shared/printable-text.js";
import { unless } from "../optional-answer.js";
import { type Certificate, certificateProblems, nodeProblem } from "./core/cluster-health.js";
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
  if (list === undefined) return await judgeEarlierRelease(fleet, found);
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

/** Managers up to release 0.4.0 have no list, and the check is what users run before an upgrade. */
async function judgeEarlierRelease(fleet: Fleet, found: FoundCluster): Promise<ListedProblems> {
  const certificates = await certificatesOf(fleet, found);
  return {
    nodes: found.cluster.nodes.map(nodeProblem).filter((problem) => problem !== undefined),
    certificates: certificateProblems(certificates, fleet.context.clock.wallMs()),
    notes: [],
  };
}

async function certificatesOf(
  fleet: Fleet,
  { cluster, managers }: FoundCluster,
): Promise<Certificate[]> {
  const clients = await fleet.onManager(managers, (client) =>
    get(client, "GET /skep/v1/client-certs"),
  );
  const valid = clients.filter(({ RevokedAt }) => RevokedAt === undefined);
  const isReplaced = ({ ExpiresAt, Name }: ShownClientCertificate): boolean =>
    valid.some(
      (other) => other.Name === Name && Date.parse(other.ExpiresAt) > Date.parse(ExpiresAt),
    );
  return [
    ...readCertificate("root", "the cluster's root", cluster.swarm.TLSInfo?.TrustRoot ?? ""),
    ...valid
      .filter((client) => !isReplaced(client))
      .map(({ CreatedAt, ExpiresAt, Name }): Certificate => ({
        kind: "client",
        name: `the client ${Name}`,
        fromMs: Date.parse(CreatedAt),
        untilMs: Date.parse(ExpiresAt),
      })),
  ];
}

/** Reads the validity of a certificate. @returns the certificate, or an empty list if `pem` is empty */
export function readCertificate(
  kind: Certificate["kind"],
  name: string,
  pem: string,
): Certificate[] {
  if (pem === "") return [];
  const { validFrom, validTo } = new X509Certificate(pem);
  return [{ kind, name, fromMs: Date.parse(validFrom), untilMs: Date.parse(validTo) }];
}
