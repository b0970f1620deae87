/** The roots that each node is sent: the one to trust, and the one to get its certificate from. */
import type { TrustedRoots } from "../../../shared/model/trusted-roots.js";
import { issuingRoot } from "../../certificates/ca/core/root-rotation.js";
import type { StoreEvent } from "../../store/core/change.js";
import type { StoreView } from "../../store/core/view.js";

/** Processor time of a manager for one certificate, with a margin for everything else. */
const MS_PER_NODE = 20;

/** Returns undefined before the cluster exists. */
export function trustedRoots(view: StoreView): TrustedRoots | undefined {
  const cluster = view.cluster();
  return (
    cluster && {
      rootPem: cluster.authority.certificatePem,
      issuerPem: issuingRoot(cluster).certificatePem,
      spreadMs: view.nodes().length * MS_PER_NODE,
    }
  );
}

export function hasOtherRoots({
  before,
  after,
}: Extract<StoreEvent, { readonly type: "cluster" }>): boolean {
  return (
    before?.authority.certificatePem !== after?.authority.certificatePem ||
    before?.rootRotation?.certificatePem !== after?.rootRotation?.certificatePem
  );
}
