/**
 * Managers up to release 0.4.0 keep no list of problems, so `cluster check` examines their nodes and certificates
 * itself. Users run that check before an upgrade.
 */
import type { ShownClientCertificate } from "../../shared/docker-api/client-certificate.js";
import { type Certificate, certificateProblems, nodeProblem } from "./core/cluster-health.js";
import { type Fleet, get } from "./fleet.js";
import { readCertificate } from "./read-certificate.js";
import type { FoundCluster } from "./running-cluster.js";

export async function problemsWithoutList(
  fleet: Fleet,
  found: FoundCluster,
): Promise<{ readonly nodes: string[]; readonly certificates: string[] }> {
  const certificates = await certificatesOf(fleet, found);
  return {
    nodes: found.cluster.nodes.map(nodeProblem).filter((problem) => problem !== undefined),
    certificates: certificateProblems(certificates, fleet.context.clock.wallMs()),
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
