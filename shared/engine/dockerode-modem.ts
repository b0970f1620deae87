/**
 * Connects dockerode to our own requests. Its default modem has no deadlines, follows `DOCKER_HOST` and
 * redirects, and never answers if the engine ends during a response.
 */
import Docker from "dockerode";

import { REGISTRY_AUTH_HEADER } from "../registry-auth-header.js";
import type { EngineClient } from "./engine-client.js";
import { CREATIONS, type EngineRequest } from "./engine-messages.js";

/** What dockerode passes to `dial` of its modem. */
interface Dial {
  readonly method: string;
  /** The path ends with `?` if the options are the query. */
  readonly path: string;
  readonly options?: Readonly<Record<string, unknown>>;
  readonly authconfig?: { readonly key?: string };
  readonly isStream?: boolean;
}

/**
 * Returns a dockerode whose requests end when `signal` aborts. They throw as the client's `request`
 * does, and their streams are iterables, as with the client's `bytes`. This is not a method of the
 * client, because dockerode loads gRPC and SSH, which would delay the first answer of `skepd`.
 */
export function dockerodeOf(client: EngineClient, signal: AbortSignal, limitMs?: number): Docker {
  const limit = limitMs === undefined ? {} : { limitMs };
  return dockerodeWith((request, body) =>
    client[body === "chunks" ? "bytes" : "request"]({ ...request, ...limit }, signal),
  );
}

/** @param send resolves with the body: parsed, or as chunks */
export function dockerodeWith(
  send: (request: EngineRequest, body: "parsed" | "chunks") => Promise<unknown>,
): Docker {
  const dial = (call: Dial, done: (error: unknown, answer?: unknown) => void): void => {
    const body = call.isStream === true ? "chunks" : "parsed";
    send(requestOf(call), body).then((answer) => done(null, answer), done);
  };
  return new Docker({ modem: { dial } } as Docker.DockerOptions);
}

function requestOf({ authconfig, method, options = {}, path: dialed }: Dial): EngineRequest {
  const path = dialed.replace(/\?$/, "");
  // The options of these calls are the body, although dockerode also sends them as the query.
  if (CREATIONS.includes(path)) {
    const { name, platform, ...body } = options;
    return { method, path, body, query: queryOf({ name, platform }) };
  }
  if (path === dialed) return { method, path, ...(method === "POST" && { body: options }) };
  const headers = authconfig?.key === undefined ? {} : { [REGISTRY_AUTH_HEADER]: authconfig.key };
  return { method, path, headers, query: queryOf(options) };
}

function queryOf(options: Readonly<Record<string, unknown>>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(options)
      .filter(([, value]) => value !== undefined)
      .map(([name, value]) => [name, typeof value === "string" ? value : JSON.stringify(value)]),
  );
}
