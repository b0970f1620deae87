/** Makes a local engine pull from the cluster's registry, or push to it. */
import type { RequestListener } from "node:http";

import type { EngineProgress } from "../docker-api/engine-bodies.js";
import { type EngineClient, EngineResponseError } from "../engine/engine-client.js";
import { jsonLines } from "../engine/engine-messages.js";
import { engineImageName } from "../model/image-name.js";
import { STORE_HOST } from "../model/stored-image.js";
import { LoopbackRegistry } from "./loopback-registry.js";

/**
 * With the classic image store, an engine asks whether a small layer exists only if it has pushed that
 * layer to the same address before. So all pushes try the same port.
 */
const PUSH_PORT = 23_770;

export interface Transfer {
  readonly engine: EngineClient;
  /** Answers the engine's requests to the registry. */
  readonly serve: RequestListener;
  readonly signal: AbortSignal;
}

/** The engine runs elsewhere, as with Docker Desktop. */
export class LoopbackUnreachableError extends EngineResponseError {}

/** The engine reports a failure in the last line of a response with status 200. */
export function throwFailure({ error, errorDetail }: EngineProgress): void {
  if (error === undefined && errorDetail === undefined) return;
  throw new EngineResponseError(errorDetail?.message || error || "the engine has failed", 500);
}

/** Afterwards the engine has the image under its `engineImageName`. @throws the engine's errors */
export async function pullStored(
  { engine, serve, signal }: Transfer,
  {
    digest,
    repository,
    platform = "",
  }: {
    readonly digest: string;
    readonly repository: string;
    readonly platform?: string | undefined;
  },
): Promise<void> {
  using registry = await LoopbackRegistry.open(serve);
  const { headers, host } = registry;
  const query = { fromImage: `${host}/${repository}`, tag: digest, platform };
  try {
    const request = { method: "POST", path: "/images/create", query, headers };
    for await (const line of jsonLines(await engine.bytes(request, signal)))
      throwFailure(line as EngineProgress);
  } catch (error) {
    throw explained(error, registry);
  }
  const pulled = `${host}/${repository}@${digest}`;
  await tag(engine, pulled, engineImageName(`${STORE_HOST}/${repository}@${digest}`));
  await untag(engine, pulled);
}

/**
 * @param name `repository:tag` in the cluster
 * @throws the engine's errors, LoopbackUnreachableError
 */
export async function* pushStored(
  { engine, serve, signal }: Transfer,
  { image, name }: { readonly image: string; readonly name: string },
): AsyncIterable<EngineProgress> {
  using registry = await LoopbackRegistry.open(serve, PUSH_PORT);
  const { headers, host } = registry;
  const [repository = "", tagName = ""] = name.split(":");
  const inspected = await engine.request({ method: "GET", path: `/images/${image}/json` }, signal);
  const { RepoTags: names } = inspected as { readonly RepoTags: readonly string[] | null };
  await tag(engine, image, `${host}/${name}`);
  try {
    const path = `/images/${host}/${repository}/push`;
    const request = { method: "POST", path, query: { tag: tagName }, headers };
    for await (const line of jsonLines(await engine.bytes(request, signal))) {
      throwFailure(line as EngineProgress);
      yield JSON.parse(JSON.stringify(line).replaceAll(host, STORE_HOST)) as EngineProgress;
    }
  } catch (error) {
    throw explained(error, registry);
  } finally {
    // The engine deletes an image when its last name is removed.
    if (names?.length) await untag(engine, `${host}/${name}`);
  }
}

function explained(error: unknown, { host, isReached }: LoopbackRegistry): unknown {
  if (!(error instanceof EngineResponseError)) return error;
  const { httpStatus, message } = error;
  return isReached
    ? new EngineResponseError(message.replaceAll(host, STORE_HOST), httpStatus)
    : new LoopbackUnreachableError(`the engine does not reach ${host}: ${message}`, httpStatus);
}

/** `tag` and `untag` cannot be aborted, so that no temporary name is left behind. */
async function tag(engine: EngineClient, image: string, name: string): Promise<void> {
  const colon = name.lastIndexOf(":");
  const query = { repo: name.slice(0, colon), tag: name.slice(colon + 1) };
  const request = { method: "POST", path: `/images/${image}/tag`, query };
  await engine.request(request, new AbortController().signal);
}

async function untag(engine: EngineClient, name: string): Promise<void> {
  const request = { method: "DELETE", path: `/images/${name}`, query: { noprune: true } };
  await engine.send(request, new AbortController().signal);
}
