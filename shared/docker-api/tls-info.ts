/** The cluster's root certificate, as shown for the cluster and for each node. */
import type { Static } from "@sinclair/typebox";

import { Base64, struct, Text } from "./schema.js";

export const TLSInfo = struct({
  /** The root certificate, as PEM. */
  TrustRoot: Text,
  CertIssuerSubject: Base64,
  CertIssuerPublicKey: Base64,
});
export type TLSInfo = Static<typeof TLSInfo>;
