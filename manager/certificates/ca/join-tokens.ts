/** Creates and verifies the join tokens of a cluster. Their format is in `core/join-token.ts`. */
import { createHash, timingSafeEqual, X509Certificate } from "node:crypto";

import {
  InvalidArgumentError,
  PermissionDeniedError,
} from "../../../shared/errors/cluster-error.js";
import type { Authority, Cluster, JoinTokens } from "../../../shared/model/cluster.js";
import { NODE_ROLES, type NodeRole } from "../../../shared/model/node.js";
import type { Random } from "../../../shared/ports/random.js";
import { formatDigest, formatJoinToken, newJoinSecret, parseJoinToken } from "./core/join-token.js";

/**
 * Creates new join tokens. Once they are committed, the old ones are invalid; nodes that joined
 * with them stay in the cluster.
 */
export function newJoinTokens(
  authority: Pick<Authority, "certificatePem">,
  random: Random,
): JoinTokens {
  const digest = rootDigest(authority.certificatePem);
  const token = (): string => formatJoinToken({ digest, secret: newJoinSecret(random) });
  return { worker: token(), manager: token() };
}

/** @throws InvalidArgumentError malformed; PermissionDeniedError of another cluster, or rotated. */
export function roleOfToken(cluster: Cluster, text: string): NodeRole {
  const token = parseJoinToken(text);
  if (token.digest !== rootDigest(cluster.authority.certificatePem)) {
    throw new PermissionDeniedError(
      "the join token belongs to another cluster: its digest does not match this cluster's root certificate",
    );
  }
  const role = NODE_ROLES.find((candidate) =>
    equalSecrets(token.secret, parseJoinToken(cluster.joinTokens[candidate]).secret),
  );
  if (role !== undefined) return role;
  throw new PermissionDeniedError(
    "the join token is not valid any more: it was rotated, or copied incorrectly; run `skep swarm join-token worker` on a manager to show the current one",
  );
}

/** Cached, because every join checks its token twice. */
let last: { readonly certificatePem: string; readonly digest: string } | undefined;

/**
 * SHA-256 of the root's DER encoding, as used in join tokens.
 * @throws InvalidArgumentError it is not a certificate.
 */
export function rootDigest(certificatePem: string): string {
  if (last?.certificatePem === certificatePem) return last.digest;
  try {
    const { raw } = new X509Certificate(certificatePem);
    last = { certificatePem, digest: formatDigest(createHash("sha256").update(raw).digest()) };
    return last.digest;
  } catch (cause) {
    throw new InvalidArgumentError("not a valid root certificate", { cause });
  }
}

/** Constant-time comparison, to prevent timing attacks. */
function equalSecrets(a: string, b: string): boolean {
  const left = Buffer.from(a);
  const right = Buffer.from(b);
  return left.length === right.length && timingSafeEqual(left, right);
}
