/** Short requests of the API to the host's engine, with answers for hosts without one. */
import type Docker from "dockerode";

import type { EngineClient } from "../../../shared/engine/engine-client.js";
import type { EngineRequest } from "../../../shared/engine/engine-messages.js";
import { UnavailableError } from "../../../shared/errors/cluster-error.js";
import { type FallbackResponse, respondWithoutEngine } from "./core/without-engine.js";

/** Timeout of a request. An engine that is starting thirty containers is slow, not down. */
export const ENGINE_TIMEOUT_MS = 20_000;
/** The docker CLI times out a ping after 2 s; this is the engine's share of that. */
export const PING_TIMEOUT_MS = 1_500;

const NEVER = new AbortController().signal;

/** Returns the client for the API's own requests to the engine. `requestEngine` passes on the request of a user. */
export async function dockerOf(engine: EngineClient, limitMs = ENGINE_TIMEOUT_MS): Promise<Docker> {
  const { dockerodeOf } = await import("../../../shared/engine/dockerode-modem.js");
  return dockerodeOf(engine, new AbortController().signal, limitMs);
}

/**
 * The engine's response in its newest API version, error statuses included.
 * @throws UnavailableError the engine did not respond in time.
 */
export async function requestEngine(
  engine: EngineClient,
  request: EngineRequest,
): Promise<FallbackResponse> {
  if (engine.socketPath === undefined) return respondWithoutEngine(request.method, request.path);
  return await engine.send({ ...request, limitMs: ENGINE_TIMEOUT_MS }, NEVER);
}

/** The JSON at `path`; undefined if there is no engine or it does not respond in time. */
export async function getFromEngine(
  engine: EngineClient,
  path: "/info" | "/version",
): Promise<Readonly<Record<string, unknown>> | undefined> {
  try {
    const request = { method: "GET", path, limitMs: ENGINE_TIMEOUT_MS };
    const { body } = await engine.send(request, NEVER);
    return typeof body === "object" && body !== null ? { ...body } : undefined;
  } catch (cause) {
    if (cause instanceof UnavailableError) return undefined;
    throw cause;
  }
}
