/** RPC methods and messages of the certificate authority (`proto/ca.proto`). */
import { InvalidArgumentError } from "../errors/cluster-error.js";
import type { NodeId } from "../model/ids.js";
import { AVAILABILITIES, type Availability, NODE_ROLES, type NodeRole } from "../model/node.js";
import { isSet, messageType } from "./protos.js";
import type { Codec, UnaryMethod } from "./rpc-method.js";

export interface GetRootResponse {
  readonly certificatePem: string;
}

export interface IssueRequest {
  readonly csrPem: string;
  /** Absent in a renewal. */
  readonly token?: string;
  /** Ignored in a renewal. */
  readonly availability?: Availability;
  /** Nodes that the new one replaces, by id or hostname, separated by commas. */
  readonly replaces?: string;
}

export interface IssueResponse {
  readonly nodeId: NodeId;
  readonly role: NodeRole;
  /** The node's certificate, followed by the root's. */
  readonly certificatePem: string;
  /** For a manager, while autolock is on. */
  readonly unlockKey?: string;
}

const SERVICE = "/skep.ca.v1.CertificateAuthority";

/**
 * Returns the root certificate. A joining host must verify it against the digest in its join token.
 */
export const GET_ROOT: UnaryMethod<Record<string, never>, GetRootResponse> = {
  kind: "unary",
  path: `${SERVICE}/GetRoot`,
  callers: "anyone",
  request: messageType("skep.ca.v1.GetRootRequest"),
  response: messageType("skep.ca.v1.GetRootResponse"),
};

/**
 * Issues or renews a certificate. A new node authenticates with a join token, an existing one with
 * its current certificate; the issuer checks both.
 */
export const ISSUE: UnaryMethod<IssueRequest, IssueResponse> = {
  kind: "unary",
  path: `${SERVICE}/Issue`,
  callers: "anyone",
  request: issueRequestCodec(),
  response: issueResponseCodec(),
};

/** A locked manager has no access to its private key: the others cannot verify what it says. */
export const REPORT_LOCKED: UnaryMethod<{ readonly nodeId: string }, Record<string, never>> = {
  kind: "unary",
  path: `${SERVICE}/ReportLocked`,
  callers: "anyone",
  request: messageType("skep.ca.v1.ReportLockedRequest"),
  response: messageType("skep.ca.v1.ReportLockedResponse"),
};

/** A client has received the unlock key, so the managers need no other way to open their files. */
export const CONFIRM_UNLOCK_KEY: UnaryMethod<
  { readonly unlockKey: string },
  Record<string, never>
> = {
  kind: "unary",
  path: `${SERVICE}/ConfirmUnlockKey`,
  callers: ["manager"],
  request: messageType("skep.ca.v1.ConfirmUnlockKeyRequest"),
  response: messageType("skep.ca.v1.ConfirmUnlockKeyResponse"),
};

interface WireIssueRequest {
  csrPem: string;
  token?: string | null;
  availability?: string | null;
  replaces?: string | null;
}

function issueRequestCodec(): Codec<IssueRequest> {
  const wireType = messageType<WireIssueRequest>("skep.ca.v1.IssueRequest");
  return {
    encode: (request) => wireType.encode(request),
    decode(bytes) {
      const { csrPem, token, availability, replaces } = wireType.decode(bytes);
      return {
        csrPem,
        ...(isSet(token) ? { token } : {}),
        ...(isSet(availability) ? { availability: oneOf(AVAILABILITIES, availability) } : {}),
        ...(isSet(replaces) ? { replaces } : {}),
      };
    },
  };
}

function issueResponseCodec(): Codec<IssueResponse> {
  const wireType = messageType<{
    nodeId: string;
    role: string;
    certificatePem: string;
    unlockKey?: string | null;
  }>("skep.ca.v1.IssueResponse");
  return {
    encode: (response) => wireType.encode(response),
    decode(bytes) {
      const { nodeId, role, certificatePem, unlockKey } = wireType.decode(bytes);
      return {
        nodeId: nodeId as NodeId,
        role: oneOf(NODE_ROLES, role),
        certificatePem,
        ...(isSet(unlockKey) && { unlockKey }),
      };
    },
  };
}

function oneOf<Word extends string>(words: readonly Word[], text: string): Word {
  const word = words.find((known) => known === text);
  if (word === undefined) {
    throw new InvalidArgumentError(`${JSON.stringify(text)} is not one of ${words.join(", ")}`);
  }
  return word;
}
