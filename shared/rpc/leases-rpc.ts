/** RPC methods by which a primary renews the leases of its copies (`proto/leases.proto`). */
import { methodAt } from "./protocol.js";
import { ANY_NODE, type UnaryMethod } from "./rpc-method.js";

export type RenewMethod = UnaryMethod<
  { readonly leaseIds: readonly string[] },
  { readonly grantedIds: readonly string[] }
>;

export const RENEW_AT_STANDBY: RenewMethod = {
  ...methodAt("/skep.leases.v1.Leases/RenewAtStandby"),
  callers: ANY_NODE,
};

/** @throws NoLeaderError */
export const RENEW_AT_LEADER: RenewMethod = {
  ...methodAt("/skep.leases.v1.Leases/RenewAtLeader"),
  callers: ANY_NODE,
};
