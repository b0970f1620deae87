/**
 * Translates connection errors of gRPC, Node and OpenSSL into messages for the operator who has to
 * fix the cause.
 */

/** The first match applies; an unknown reason is returned unchanged. */
const MESSAGES: readonly (readonly [RegExp, string])[] = [
  [/ECONNREFUSED/, "connection refused: nothing is listening on this port"],
  [/EHOSTUNREACH|ENETUNREACH/, "no route to host"],
  [/ETIMEDOUT/, "connection timed out"],
  [/EADDRNOTAVAIL|EINVAL/, "the address cannot be reached from this host"],
  [
    /certificate is not yet valid/,
    "its certificate is not valid yet: check the clocks of both hosts",
  ],
  [/certificate has expired/, "its certificate has expired: check the clocks of both hosts"],
  [
    /self-signed certificate|unable to (?:get|verify)|certificate signature failure/,
    "its certificate was not issued by this swarm",
  ],
  // The error that a TLS client gets from a plain HTTP server, an SSH server, or an older TLS
  // version.
  [/SSL routines|EPROTO/, "not a manager: it does not support TLS 1.3"],
  [/Protocol error/, "not a manager: it does not support gRPC"],
  [
    /disconnected before secure TLS/,
    "it closed the connection immediately, as a host does that is not a manager",
  ],
];

/** @param details the `details` of a gRPC status */
export function describeConnectionError(details: string): string {
  const reason = causeOf(details);
  const known = MESSAGES.find(([pattern]) => pattern.test(reason));
  return known?.[1] ?? reason.replace(/^(?:[A-Z]\w*)?Error: /, "");
}

/** Strips gRPC's own description of resolver and balancer from the cause. */
function causeOf(details: string): string {
  const reason = /No connection established\. Last error: (?<reason>.+?)\. Resolution/s;
  return reason.exec(details)?.groups?.["reason"] ?? details;
}
