/** The calls by which a host joins and leaves the Raft group (`proto/members.proto`). */
import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import { converted, type Decoded, methodAt } from "../../../shared/rpc/protocol.js";
import type { Empty, UnaryMethod } from "../../../shared/rpc/rpc-method.js";
import { STATE_FORMAT } from "../../../shared/rpc/state-format.js";
import type { MemberId } from "../../raft/core/member-id.js";

export interface JoinRaftRequest {
  /**
   * Absent if the host joins the group: it then gets a new member id, and a previous one is
   * removed.
   */
  readonly memberId?: MemberId;
  /** Host at which other managers reach it; empty: the address of the caller. */
  readonly host: string;
  readonly port: number;
  /** The newest format of the state that the caller can read. Absent in local calls. */
  readonly stateFormat?: number;
  /** The same in every call of one join, so that a call which arrives late does not replace the member id. */
  readonly requestId?: string;
}

export interface KnownMember {
  readonly memberId: MemberId;
  /** `host:port` */
  readonly address: string;
}

export interface JoinRaftResponse {
  readonly self: KnownMember;
  /** Managers to connect to first; the log contains all of them. */
  readonly others: readonly KnownMember[];
}

/** Joins the Raft group, or changes the address of a member. */
export const JOIN_RAFT: UnaryMethod<JoinRaftRequest, JoinRaftResponse> = {
  ...methodAt("/skep.members.v1.Members/Enlist"),
  callers: ["manager"],
  request: converted(
    "skep.members.v1.EnlistRequest",
    (request) => ({ ...request, stateFormat: STATE_FORMAT }),
    requestFromWire,
  ),
  response: converted(
    "skep.members.v1.EnlistResponse",
    (response) => response,
    ({ self, others }): JoinRaftResponse => ({
      self: memberFromWire(self),
      others: others.map(memberFromWire),
    }),
  ),
};

/** Leaves the Raft group for good: the node becomes a worker. */
export const LEAVE_RAFT: UnaryMethod<Empty, Empty> = {
  ...methodAt("/skep.members.v1.Members/Resign"),
  callers: ["manager"],
};

function requestFromWire({
  memberId,
  host,
  port,
  requestId,
  stateFormat,
}: Decoded<"skep.members.v1.EnlistRequest">): JoinRaftRequest {
  return {
    host,
    port,
    // Release 0.1.0 does not send it.
    stateFormat: stateFormat === 0 ? 1 : stateFormat,
    ...(memberId !== "" && { memberId: memberId as MemberId }),
    ...(requestId !== "" && { requestId }),
  };
}

function memberFromWire(member: Decoded<"skep.members.v1.EnlistResponse">["self"]): KnownMember {
  if (member === null) throw new InvalidArgumentError("the response names no member");
  return { memberId: member.memberId as MemberId, address: member.address };
}
