/** Progress of a rotation of the root certificate, in Docker's rows. */
import type { Node } from "../../../../shared/docker-api/node-spec.js";
import type { ClusterInfo } from "../../../../shared/docker-api/swarm-spec.js";
import type { ProgressRow } from "../../../../shared/rollout/core/rows.js";

/** The display names this many nodes, and counts the others. */
const NAMES_MAX = 3;

export interface RotationProgress {
  readonly rows: readonly ProgressRow[];
  readonly isDone: boolean;
}

/** Trust in the new root counts from the moment when every node has a certificate from it. */
export function rotationProgress(
  { RootRotationInProgress: isRotating, TLSInfo: wanted }: ClusterInfo,
  nodes: readonly Node[],
  digest: string,
): RotationProgress {
  const certified = nodes.filter(
    ({ Description: { TLSInfo: tls } }) =>
      tls?.CertIssuerPublicKey === wanted?.CertIssuerPublicKey &&
      tls?.CertIssuerSubject === wanted?.CertIssuerSubject,
  );
  const isCertified = certified.length === nodes.length && isRotating !== true;
  const trusting = isCertified
    ? nodes.filter(({ Description }) => Description.TLSInfo?.TrustRoot === wanted?.TrustRoot)
    : [];
  const isDone = isCertified && trusting.length === nodes.length;
  const done = isCertified ? trusting : certified;
  const missing = nodes.filter((node) => !done.includes(node));
  const count = (id: string, { length: steps }: readonly Node[]): ProgressRow => {
    const of = nodes.length;
    return { id, text: `${steps}/${of} nodes`, done: { steps, of } };
  };
  return {
    isDone,
    rows: [
      { id: "desired root digest", text: digest },
      count("  rotated TLS certificates", certified),
      count("  rotated CA certificates", trusting),
      ...(missing.length === 0 ? [] : [{ id: "waiting for", text: namesOf(missing) }]),
    ],
  };
}

function namesOf(nodes: readonly Node[]): string {
  const names = nodes
    .slice(0, NAMES_MAX)
    .map(({ Description, ID, Status }) => `${Description.Hostname ?? ID} (${Status.State})`);
  const more = nodes.length - names.length;
  return `${names.join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
}
