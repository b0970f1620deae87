/**
 * Decides what a user's update of the swarm does to its root certificate, as Docker Swarm does it:
 * nothing, start or replace a rotation, end it, or give a root its key back.
 */
import "reflect-metadata"; // @peculiar/x509 does not load without it

import { X509Certificate } from "node:crypto";

import * as x509 from "@peculiar/x509";

import type { CAConfig, ExternalCA } from "../../../shared/docker-api/swarm-spec.js";
import {
  FailedPreconditionError,
  InvalidArgumentError,
  NotFoundError,
} from "../../../shared/errors/cluster-error.js";
import type { Authority, Cluster } from "../../../shared/model/cluster.js";
import { type Node, nodeHostname, readableFormat } from "../../../shared/model/node.js";
import { formatOfField } from "../../../shared/rpc/state-format.js";
import type { TlsIdentity } from "../../../shared/rpc/tls-identity.js";
import type { ChangeOf } from "../../store/core/change.js";
import type { StoreView } from "../../store/core/view.js";
import { createAuthority } from "./authority.js";
import { externalUrls } from "./core/root-rotation.js";
import { crossSign, requiredName } from "./cross-sign.js";
import { crossSignExternally } from "./external-ca.js";
import { checkOwnRoot } from "./own-root.js";
import { pemOf } from "./signer.js";

/** Hosts of earlier releases would keep the present root for ever. */
const FORMAT = formatOfField("skep.state.v1.Cluster", { number: 12 });

export interface RootChangeOptions {
  readonly view: StoreView;
  /** Presented to an external authority. */
  readonly identity: { readonly current: TlsIdentity };
  readonly nowWallMs: number;
}

export interface RootChange extends Pick<ChangeOf<"update-cluster">, "authority" | "rootRotation"> {
  /** What the spec keeps: without the signer, and with the root of each external authority. */
  readonly caConfig: CAConfig;
}

/** The update, with the external authorities that it leaves. */
interface PlanningInput extends RootChangeOptions {
  readonly cluster: Cluster;
}

/** @throws InvalidArgumentError, FailedPreconditionError, UnavailableError */
export async function planRootChange(
  sent: CAConfig,
  options: RootChangeOptions,
): Promise<RootChange> {
  const present = options.view.cluster();
  if (present === undefined) throw new NotFoundError("swarm", "cluster");
  const { SigningCACert: certificate = "", SigningCAKey: key = "", ...others } = sent;
  const externals = others.ExternalCAs?.map((external) => withRoot(external, present.authority));
  const caConfig = { ...others, ...(externals && { ExternalCAs: externals }) };
  const merged = { ...present.spec.CAConfig, ...caConfig };
  const cluster = { ...present, spec: { ...present.spec, CAConfig: merged } };
  const input = { ...options, cluster };
  if (certificate !== "") {
    const own = checkOwnRoot({ certificate, key }, options.nowWallMs);
    return { caConfig, ...(await changeTo(own, input)) };
  }
  if (key !== "") {
    throw new InvalidArgumentError(
      "if a signing CA key is provided, the signing CA cert must also be provided",
    );
  }
  const isForced = (merged.ForceRotate ?? 0) !== (present.spec.CAConfig?.ForceRotate ?? 0);
  if (!isForced) {
    const { authority, rootRotation } = cluster;
    for (const root of [authority, rootRotation]) if (root) checkHasSigner(root, cluster);
    return { caConfig };
  }
  const name = requiredName(cluster.authority.certificatePem);
  const next = await createAuthority(cluster.id, options.nowWallMs, name);
  return { caConfig, rootRotation: await rotationTo(next, input) };
}

/** An external authority without a certificate belongs to the present root. */
function withRoot(external: ExternalCA, { certificatePem }: Authority): ExternalCA {
  if (!external.URL?.startsWith("https://")) {
    throw new InvalidArgumentError("the URL of an external CA must begin with https://");
  }
  const { CACert = "" } = external;
  if (CACert === "") return { ...external, CACert: certificatePem };
  try {
    return { ...external, CACert: pemOf(new x509.X509Certificate(CACert)) };
  } catch (cause) {
    throw new InvalidArgumentError("the certificate of an external CA cannot be read", { cause });
  }
}

async function changeTo(
  own: Authority,
  input: PlanningInput,
): Promise<Pick<RootChange, "authority" | "rootRotation">> {
  const { authority, rootRotation } = input.cluster;
  const { certificatePem, keyPem } = own;
  checkHasSigner(own, input.cluster);
  if (isSame(certificatePem, authority.certificatePem))
    return { authority: { ...authority, keyPem } };
  if (publicKeyOf(certificatePem).equals(publicKeyOf(authority.certificatePem)))
    throw new InvalidArgumentError("the new CA certificate must have another key than the present");
  if (rootRotation !== undefined && isSame(certificatePem, rootRotation.certificatePem))
    return { rootRotation: { ...rootRotation, keyPem } };
  return { rootRotation: await rotationTo(own, input) };
}

/** @throws FailedPreconditionError, UnavailableError */
async function rotationTo(next: Authority, input: PlanningInput): Promise<Authority> {
  const { cluster, identity, nowWallMs, view } = input;
  checkReleases(view.nodes());
  const { authority } = cluster;
  const { certificatePem, crossSignedPem = "" } = authority;
  if (authority.keyPem !== "") {
    const crossed = await crossSign(authority, next.certificatePem, nowWallMs);
    return { ...next, crossSignedPem: crossed + crossSignedPem };
  }
  if (next.keyPem === "") {
    throw new InvalidArgumentError(
      "rotating from one external CA to a different external CA is not supported; rotate to a generated root in between",
    );
  }
  const urls = externalUrls(cluster, certificatePem);
  const ca = { urls, root: authority, identity: identity.current };
  return { ...next, crossSignedPem: (await crossSignExternally(ca, next)) + crossSignedPem };
}

/** @throws FailedPreconditionError nobody could issue certificates. */
function checkHasSigner({ certificatePem, keyPem }: Authority, cluster: Cluster): void {
  if (keyPem !== "" || externalUrls(cluster, certificatePem).length > 0) return;
  throw new InvalidArgumentError(
    `there must be an external CA for the root certificate of "${new X509Certificate(certificatePem).subject.replaceAll("\n", ", ")}", because the cluster does not have its key`,
  );
}

/** @throws FailedPreconditionError */
function checkReleases(nodes: readonly Node[]): void {
  const older = nodes.filter((node) => readableFormat(node) < FORMAT);
  if (older.length === 0) return;
  throw new FailedPreconditionError(
    `the root certificate can be rotated once every host has this release of Skep; update or remove ${older.map(nodeHostname).join(", ")} first`,
  );
}

function isSame(a: string, b: string): boolean {
  return new X509Certificate(a).raw.equals(new X509Certificate(b).raw);
}

function publicKeyOf(pem: string): X509Certificate["publicKey"] {
  return new X509Certificate(pem).publicKey;
}
