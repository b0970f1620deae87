/** The calls by which a host joins and leaves the Raft group (`proto/members.proto`). */
import { messageType } from "../../../shared/rpc/protos.js";
import type { Codec, UnaryMethod } from "../../../shared/rpc/rpc-method.js";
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

const SERVICE = "/skep.members.v1.Members";

/** Joins the Raft group, or changes the address of a member. */
export const JOIN_RAFT: UnaryMethod<JoinRaftRequest, JoinRaftResponse> = {
  kind: "unary",
  path: `${SERVICE}/Enlist`,
  callers: ["manager"],
  request: enlistRequestCodec(),
  response: enlistResponseCodec(),
};

/** Leaves the Raft group for good: the node becomes a worker. */
export const LEAVE_RAFT: UnaryMethod<Record<string, never>, Record<string, never>> = {
  kind: "unary",
  path: `${SERVICE}/Resign`,
  callers: ["manager"],
  request: messageType("skep.members.v1.ResignRequest"),
  response: messageType("skep.members.v1.ResignResponse"),
};

function enlistRequestCodec(): Codec<JoinRaftRequest> {
  const wireType = messageType<{
    memberId: string;
    host: string;
    port: number;
    stateFormat: number;
  }>("skep.members.v1.EnlistRequest");
  return {
    encode: ({ memberId = "" as MemberId, host, port }) =>
      wireType.encode({ memberId, host, port, stateFormat: STATE_FORMAT }),
    decode(bytes) {
      const { memberId, host, port, stateFormat } = wireType.decode(bytes);
      // The first release does not send it.
      const format = stateFormat === 0 ? 1 : stateFormat;
      return {
        host,
        port,
        stateFormat: format,
        ...(memberId !== "" && { memberId: memberId as MemberId }),
      };
    },
  };
}

interface WireMember {
  memberId: string;
  address: string;
}

function enlistResponseCodec(): Codec<JoinRaftResponse> {
  const wireType = messageType<{ self: WireMember; others: readonly WireMember[] }>(
    "skep.members.v1.EnlistResponse",
  );
  const known = ({ memberId, address }: WireMember): KnownMember => ({
    memberId: memberId as MemberId,
    address,
  });
  return {
    encode: ({ self, others }) => wireType.encode({ self, others }),
    decode(bytes) {
      const { self, others } = wireType.decode(bytes);
      return { self: known(self), others: others.map(known) };
    },
  };
}
