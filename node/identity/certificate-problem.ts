/**
 * Describes an expired or not yet valid node certificate, and the remedy. Managers reject such a
 * certificate, so it cannot be renewed either. The node's tasks keep running.
 */
import type { CertifiedNode } from "../../shared/rpc/tls-identity.js";

/**
 * Says what is wrong with the certificate, or returns undefined if it is valid.
 * @param nowWallMs the time on this host's clock, which may itself be wrong.
 */
export function certificateProblem(node: CertifiedNode, nowWallMs: number): string | undefined {
  const { nodeId, validFromMs, validUntilMs } = node;
  const clock = `by this host's clock it is ${formatTime(nowWallMs)}`;
  if (nowWallMs > validUntilMs) {
    return (
      `the certificate of node ${nodeId} expired on ${formatTime(validUntilMs)}, and ${clock}: managers reject it. ` +
      'If the clock is right, use "docker swarm leave" here and join again; ' +
      `then "docker node rm ${nodeId}" on a manager removes the old node`
    );
  }
  if (nowWallMs < validFromMs) {
    return `the certificate of node ${nodeId} is valid from ${formatTime(validFromMs)} on, and ${clock}: set the clock`;
  }
  return undefined;
}

/** `2026-03-01 12:30 UTC` */
function formatTime(wallMs: number): string {
  return `${new Date(wallMs).toISOString().slice(0, 16).replace("T", " ")} UTC`;
}
