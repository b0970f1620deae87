/** RPC methods by which a primary renews the leases of its copies (`proto/leases.proto`). */
import type { RenewRequest, RenewResponse } from "../model/standby/renewal.js";
import { methodAt } from "./protocol.js";
import { ANY_NODE, type UnaryMethod } from "./rpc-method.js";

export type RenewMethod = UnaryMethod<RenewRequest, RenewResponse>;

export const RENEW_AT_STANDBY: RenewMethod = {
  ...methodAt("/skep.leases.v1.Leases/RenewAtStandby"),
  callers: ANY_NODE,
};

/** @throws NoLeaderError */
export const RENEW_AT_LEADER: RenewMethod = {
  ...methodAt("/skep.leases.v1.Leases/RenewAtLeader"),
  callers: ANY_NODE,
};
