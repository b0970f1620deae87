/** The RPC methods of rounds (`proto/rounds.proto`). The receiver checks each caller against its assignments. */
import type {
  BeginRequest,
  BeginResponse,
  CommitRequest,
  CommitResponse,
  OfferRequest,
  OfferResponse,
  PollRequest,
  PollResponse,
} from "../model/standby/round-messages.js";
import { converted, methodAt } from "./protocol.js";
import { ANY_NODE, type UnaryMethod } from "./rpc-method.js";
import { momentVolumeFromWire } from "./volumes-rpc.js";

/** The stream id of the bulk connections that carry snapshots. */
export const SNAPSHOT_STREAM = "snapshot";

export const BEGIN_ROUND: UnaryMethod<BeginRequest, BeginResponse> = {
  ...methodAt("/skep.rounds.v1.Rounds/Begin"),
  callers: ANY_NODE,
};

export const OFFER_SNAPSHOT: UnaryMethod<OfferRequest, OfferResponse> = {
  ...methodAt("/skep.rounds.v1.Rounds/Offer"),
  callers: ANY_NODE,
};

export const POLL_TRANSFER: UnaryMethod<PollRequest, PollResponse> = {
  ...methodAt("/skep.rounds.v1.Rounds/Poll"),
  callers: ANY_NODE,
};

export const COMMIT_ROUND: UnaryMethod<CommitRequest, CommitResponse> = {
  ...methodAt("/skep.rounds.v1.Rounds/Commit"),
  callers: ANY_NODE,
  request: converted(
    "skep.rounds.v1.CommitRequest",
    (request: CommitRequest) => request,
    (request): CommitRequest => ({
      ...request,
      volumes: request.volumes.map(momentVolumeFromWire),
    }),
  ),
};
