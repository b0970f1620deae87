/** RPC methods and messages of the certificate authority (`proto/ca.proto`). */
import { InvalidArgumentError } from "../errors/cluster-error.js";
import type { NodeId } from "../model/ids.js";
import { AVAILABILITIES, type Availability, NODE_ROLES, type NodeRole } from "../model/node.js";
import { converted, methodAt } from "./protocol.js";
import { isSet } from "./protos.js";
import type { Empty, UnaryMethod } from "./rpc-method.js";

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
  /** Only a manager gets the key, and only while autolock is on. */
  readonly unlockKey?: string;
}

/**
 * Returns the root certificate. A joining host must verify it against the digest in its join token.
 */
export const GET_ROOT: UnaryMethod<Empty, GetRootResponse> = {
  ...methodAt("/skep.ca.v1.CertificateAuthority/GetRoot"),
  callers: "anyone",
};

/**
 * Issues or renews a certificate. A new node authenticates with a join token, an existing one with
 * its current certificate; the issuer checks both.
 */
export const ISSUE: UnaryMethod<IssueRequest, IssueResponse> = {
  ...methodAt("/skep.ca.v1.CertificateAuthority/Issue"),
  callers: "anyone",
  request: converted(
    "skep.ca.v1.IssueRequest",
    (request) => request,
    ({ availability, ...rest }): IssueRequest => ({
      ...rest,
      ...(isSet(availability) && { availability: oneOf(AVAILABILITIES, availability) }),
    }),
  ),
  response: converted(
    "skep.ca.v1.IssueResponse",
    (response) => response,
    (response): IssueResponse => ({ ...response, role: oneOf(NODE_ROLES, response.role) }),
  ),
};

/** A locked manager has no access to its private key: the others cannot verify what it says. */
export const REPORT_LOCKED: UnaryMethod<{ readonly nodeId: string }, Empty> = {
  ...methodAt("/skep.ca.v1.CertificateAuthority/ReportLocked"),
  callers: "anyone",
};

/** A client has received the unlock key, so the managers need no other way to open their files. */
export const CONFIRM_UNLOCK_KEY: UnaryMethod<{ readonly unlockKey: string }, Empty> = {
  ...methodAt("/skep.ca.v1.CertificateAuthority/ConfirmUnlockKey"),
  callers: ["manager"],
};

function oneOf<Word extends string>(words: readonly Word[], text: string): Word {
  const word = words.find((known) => known === text);
  if (word === undefined) {
    throw new InvalidArgumentError(`${JSON.stringify(text)} is not one of ${words.join(", ")}`);
  }
  return word;
}
