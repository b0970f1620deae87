/** Reads the query, headers and JSON body of a request. */
import type { FastifyRequest } from "fastify";

import { checkShape } from "../../shared/docker-api/validate.js";
import { UnavailableError } from "../../shared/errors/cluster-error.js";
import { MalformedRequestError } from "../../shared/errors/malformed-request.js";
import type { RequestOutcome } from "../store/core/request-history.js";
import type { UpdateOptions } from "../store/store-access.js";
import type { RawBody } from "./raw-body.js";
import type { RequestWithBody, RequestWithId, RouteReply } from "./route.js";

/** The first value of a query parameter. */
export function queryText(request: FastifyRequest, name: string): string | undefined {
  return queryList(request, name)[0];
}

/** All values of a query parameter. */
export function queryList(request: FastifyRequest, name: string): readonly string[] {
  return [(request.query as Record<string, string | string[] | undefined>)[name] ?? []].flat();
}

/** Docker's own rule: every value but these counts as true. */
export function queryFlag(request: FastifyRequest, name: string): boolean {
  const value = (queryText(request, name) ?? "").trim().toLowerCase();
  return !["", "0", "no", "false", "none"].includes(value);
}

/** @throws MalformedRequestError for values that Go's `ParseBool` rejects. */
export function queryBoolean(request: FastifyRequest, name: string): boolean {
  const value = queryText(request, name) ?? "";
  if (["", "0", "f", "F", "FALSE", "false", "False"].includes(value)) return false;
  if (["1", "t", "T", "TRUE", "true", "True"].includes(value)) return true;
  throw new MalformedRequestError(`invalid value for ${name}: ${value}`);
}

/**
 * The object version that an update is based on.
 * @throws MalformedRequestError if it is missing or not a number.
 */
export function queryVersion(
  request: FastifyRequest,
  kind: "service" | "node" | "swarm" | "secret" | "config",
): number {
  const text = queryText(request, "version") ?? "";
  const version = /^[0-9]{1,20}$/.test(text) ? Number(text) : undefined;
  if (version !== undefined) return version;
  throw new MalformedRequestError(
    `invalid ${kind} version '${text}': strconv.ParseUint: parsing ${JSON.stringify(text)}: invalid syntax`,
  );
}

/** Longer `User-Agent` values are truncated. */
const AUTHOR_LENGTH_MAX = 128;

/** The client's `User-Agent`, which histories show. It is not authenticated. */
export function userAgentOf(request: FastifyRequest): string | undefined {
  const name = (request.headers["user-agent"] ?? "").replace(/[^\x20-\x7e]/g, "").trim();
  return name === "" ? undefined : name.slice(0, AUTHOR_LENGTH_MAX);
}

export function pathId(request: RequestWithId): string {
  return request.params.id;
}

/** Aborted when the client disconnects before the end of the answer. */
export function disconnection({ raw }: RouteReply): AbortSignal {
  const controller = new AbortController();
  raw.once("close", () => controller.abort(new UnavailableError("the client has disconnected")));
  return controller.signal;
}

export const REQUEST_ID_HEADER = "x-skep-request-id";

export function requestIdOf(request: FastifyRequest): string | undefined {
  const header = request.headers[REQUEST_ID_HEADER] ?? request.headers["idempotency-key"];
  const id = Array.isArray(header) ? header[0] : header;
  return id === "" ? undefined : id;
}

/** Longer ids are rejected, because the table of executed requests is replicated. */
const REQUEST_ID_LENGTH_MAX = 128;

/**
 * Makes a request with an id (`X-Skep-Request-Id` or `Idempotency-Key`) idempotent: sent again, it
 * gets the first response.
 * @param operation prefixes the id, so that an id reused for another kind of request does not get
 * the wrong response.
 * @throws MalformedRequestError
 */
export function idempotent<T>(
  request: FastifyRequest,
  operation: string,
  replay: (outcome: RequestOutcome) => T,
): UpdateOptions<T> | undefined {
  const id = requestIdOf(request);
  if (id === undefined) return undefined;
  if (id.length > REQUEST_ID_LENGTH_MAX) {
    throw new MalformedRequestError(
      `request id has ${id.length} characters, the limit is ${REQUEST_ID_LENGTH_MAX}`,
    );
  }
  return { requestId: `${operation}/${id}`, replay };
}

/**
 * Parses the request's JSON and checks it against the schema that the route declares. As in Docker,
 * an empty body is an empty object.
 * @throws MalformedRequestError
 */
export function readJson<Body>(request: RequestWithBody<Body>): Body {
  const { contentType, text } = (request.body ?? EMPTY_BODY) as RawBody;
  if (contentType !== undefined || text !== "") checkContentType(contentType ?? "");
  const check = checkShape(request.bodySchema, text === "" ? {} : parseJson(text));
  if (!check.ok) throw new MalformedRequestError(`invalid request: ${check.message}`);
  return check.value;
}

const EMPTY_BODY: RawBody = { contentType: undefined, text: "" };

function checkContentType(contentType: string): void {
  const [mediaType = ""] = contentType.split(";");
  const bare = mediaType.trim().toLowerCase();
  if (bare === "application/json") return;
  if (!/^[\w!#$&^.+-]+\/[\w!#$&^.+-]+$/.test(bare)) {
    const why = bare === "" ? "no media type" : "expected slash after first token";
    throw new MalformedRequestError(`malformed Content-Type header (${contentType}): mime: ${why}`);
  }
  throw new MalformedRequestError(
    `unsupported Content-Type header (${contentType}): must be 'application/json'`,
  );
}

/** Deeper than any spec. Much deeper values would overflow the stack of recursive functions. */
const JSON_DEPTH_MAX = 200;

/** Real specs have a few hundred values. The leader does nothing else while it checks them. */
const JSON_VALUES_MAX = 50_000;

function parseJson(text: string): unknown {
  if (text.trim() === "") {
    throw new MalformedRequestError("invalid JSON: got EOF while reading request body");
  }
  const { depth, values } = measure(text);
  if (depth > JSON_DEPTH_MAX) {
    throw new MalformedRequestError(`invalid JSON: nested more than ${JSON_DEPTH_MAX} levels deep`);
  }
  if (values > JSON_VALUES_MAX) {
    throw new MalformedRequestError(
      `the request has ${values} values, such as labels, and the limit is ${JSON_VALUES_MAX}`,
    );
  }
  try {
    return JSON.parse(text);
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw new MalformedRequestError(`invalid JSON: ${reason}`, { cause });
  }
}

/** Nesting depth of arrays and objects, and the number of values, computed without recursion. */
function measure(text: string): { readonly depth: number; readonly values: number } {
  let values = 1;
  let depth = 0;
  let deepest = 0;
  let quoted = false;
  for (let i = 0; i < text.length; i++) {
    const char = text[i];
    if (quoted) {
      if (char === "\\") i++;
      else if (char === '"') quoted = false;
    } else if (char === '"') quoted = true;
    else if (char === "{" || char === "[") deepest = Math.max(deepest, ++depth);
    else if (char === "}" || char === "]") depth--;
    else if (char === ",") values++;
  }
  return { depth: deepest, values };
}
