/** The cluster's root and the certificates of clients expire, and only a user can replace them. */
import { DAY_MS } from "../../../../../shared/core/time.js";
import type { ClientCertificate } from "../../../../../shared/model/client-certificate.js";
import { docsCommand } from "../../../../../shared/model/docs-command.js";
import type { CoreFinding, RuleInput } from "../finding.js";

const ROOT_NOTICE_MS = 90 * DAY_MS;
/** Once the root has expired, the hosts reject each other, and no leader is left to report it. */
const ROOT_CRITICAL_MS = 7 * DAY_MS;
const CLIENT_NOTICE_MS = 14 * DAY_MS;

export function findExpiringRoot({
  nowMs,
  rootNotAfterMs = Infinity,
  view,
}: RuleInput): CoreFinding[] {
  const leftMs = rootNotAfterMs - nowMs;
  if (leftMs >= ROOT_NOTICE_MS) return [];
  const action =
    view.cluster()?.rootRotation === undefined
      ? "Replace it with `skep swarm ca --rotate`."
      : "Its rotation waits for every node. Bring back or remove the nodes that `skep node ls` shows as down.";
  return [
    {
      kind: "certificate.root",
      subject: { Type: "cluster", Name: "root" },
      severity: leftMs < ROOT_CRITICAL_MS ? "critical" : "warning",
      cause: `The cluster's root certificate ${describeExpiry(rootNotAfterMs, nowMs)}`,
      remedy: `${action} See ${docsCommand("security-details replace-the-root-certificate")}.`,
    },
  ];
}

export function findExpiringClients({ nowMs, view }: RuleInput): CoreFinding[] {
  const byExpiry = (view.cluster()?.clientCertificates ?? [])
    .filter((certificate) => certificate.revokedAtMs === undefined && !isTemporary(certificate))
    .sort((a, b) => a.expiresAtMs - b.expiresAtMs);
  const latestByName = new Map(byExpiry.map((certificate) => [certificate.name, certificate]));
  return [...latestByName.values()]
    .filter(({ expiresAtMs }) => expiresAtMs - nowMs < CLIENT_NOTICE_MS)
    .map(({ expiresAtMs, name, role }) => ({
      kind: "certificate.client",
      subject: { Type: "client", Name: name },
      severity: "warning",
      cause: `The certificate of the client ${name} ${describeExpiry(expiresAtMs, nowMs)}`,
      remedy: `Issue a new one with \`skep client-cert create --role ${role} --output DIRECTORY ${name}\`. If the client needs no more access, run \`skep client-cert revoke ${name}\`.`,
    }));
}

/** A short-lived certificate is meant to expire, and would be a problem from its first day. */
function isTemporary({ createdAtMs, expiresAtMs }: ClientCertificate): boolean {
  return expiresAtMs - createdAtMs <= CLIENT_NOTICE_MS;
}

/** Returns "expires on DAY" or "expired on DAY". */
export function describeExpiry(notAfterMs: number, nowMs: number): string {
  const day = new Date(notAfterMs).toISOString().replace(/T.*/, "");
  return `${nowMs < notAfterMs ? "expires" : "expired"} on ${day}`;
}
