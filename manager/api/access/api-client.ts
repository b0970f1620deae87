/**
 * Who sends a request. The server of the API sets it in a header and replaces what the client itself
 * sent there, so that the leader gets it with a forwarded request, which only managers can send.
 */
import type { IncomingMessage } from "node:http";

import type { FastifyRequest } from "fastify";

import type { AuditedClient } from "../../../shared/model/audit-entry.js";
import type { ApiClient } from "./core/api-client.js";

export const CLIENT_HEADER = "x-skep-client";
/** Marks a request that another manager forwarded; it is never forwarded again. */
export const FORWARDED_HEADER = "x-skep-forwarded";

const LOCAL_NAME = "local";

/** Access to the unix socket equals root on the host. */
export function localClient(hostname: string): ApiClient {
  return { name: LOCAL_NAME, role: "admin", address: hostname };
}

export function isLocalClient({ name }: ApiClient): boolean {
  return name === LOCAL_NAME;
}

/** Returns the client of a request that has not been identified yet. */
export function unknownClient({ socket }: IncomingMessage): ApiClient {
  return { name: "unknown", role: "viewer", address: socket.remoteAddress ?? "" };
}

/** A cache of one entry. Most requests have the same client as the request before, and read it several times. */
let last: { readonly client: ApiClient; readonly header: string } | undefined;

export function setClient(request: IncomingMessage, client: ApiClient): void {
  request.headers[FORWARDED_HEADER] = undefined;
  if (last?.client !== client)
    last = { client, header: encodeURIComponent(JSON.stringify(client)) };
  request.headers[CLIENT_HEADER] = last.header;
}

/** A manager of an earlier release, which has only local users, forwards requests without a client. */
export function clientOf({ headers }: Pick<FastifyRequest, "headers">): ApiClient {
  const header = headers[CLIENT_HEADER];
  if (last !== undefined && header === last.header) return last.client;
  return typeof header === "string" && header !== ""
    ? (JSON.parse(decodeURIComponent(header)) as ApiClient)
    : localClient("");
}

export function auditedClient(request: Pick<FastifyRequest, "headers">): AuditedClient {
  const { name: user, role, address } = clientOf(request);
  return { user, role, address, agent: request.headers["user-agent"] ?? "" };
}
