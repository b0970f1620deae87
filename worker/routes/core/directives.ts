/**
 * Checks the Caddyfile directives of a route. Operators write them, and the router has the host's network
 * and every private key, so only handlers that change requests and answers are accepted.
 */
import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import type { Json } from "./caddy-responses.js";

/**
 * The allowed handlers. Others are left out on purpose: `map` can recurse until Caddy ends, `vars`
 * expands a client's text, and `basic_auth` has any cost.
 */
const HANDLERS = new Set([
  "encode",
  "error",
  "headers",
  "request_body",
  "rewrite",
  "static_response",
  "subroute",
]);
const MATCHERS = new Set([
  "client_ip",
  "header",
  "header_regexp",
  "host",
  "method",
  "not",
  "path",
  "path_regexp",
  "protocol",
  "query",
  "remote_ip",
]);

/** Matches the placeholders and imports that would read files or variables of the router. */
const READS_ROUTER = /\{(?:file\.|env\.|\$)|^[^\S\n]*["`]?import\b/m;

/** @returns a Caddyfile for Caddy's adapter @throws InvalidArgumentError */
export function asCaddyfile(directives: string): string {
  const text = directives.replaceAll("\r", ""); // as Caddy does, also within a word
  const [found] = READS_ROUTER.exec(text) ?? [];
  if (found !== undefined) refuse(`${found.trim()} would read from the router`);
  return `:80 {\n${text}\n}\n`;
}

/** @param adapted the configuration that Caddy has made of `asCaddyfile` @throws InvalidArgumentError */
export function handlerOf(adapted: Json): Json {
  const { apps, ...global } = adapted as { apps?: { http?: { servers?: Record<string, Json> } } };
  const { http, ...otherApps } = apps ?? {};
  const [server = {}, ...otherServers] = Object.values(http?.servers ?? {});
  const { listen: _port, routes = [], ...settings } = server;
  const [other] = Object.keys({ ...global, ...otherApps, ...settings });
  if (other !== undefined) refuse(`a route cannot change the router's ${other}`);
  if (otherServers.length > 0) refuse("a route cannot add sites");
  checkHandlers(routes);
  return { handler: "subroute", routes };
}

/** Caddy's messages count the line that `asCaddyfile` has added. */
export function withOwnLines(message: string): string {
  return message.replace(/Caddyfile:(\d+)/g, (_, line: string) => `line ${Number(line) - 1}`);
}

function checkHandlers(value: unknown): void {
  if (typeof value !== "object" || value === null) return;
  const { handler, match, not } = value as Json;
  const matchers = [match, not]
    .filter(Array.isArray)
    .flat()
    .flatMap((set: object) => Object.keys(set));
  const matcher = matchers.find((name) => !MATCHERS.has(name));
  if (matcher !== undefined) refuse(`the matcher ${matcher} is not allowed`);
  if (typeof handler === "string" && !HANDLERS.has(handler))
    refuse(`the handler ${handler} is not allowed`);
  for (const part of Object.values(value)) checkHandlers(part);
}

function refuse(problem: string): never {
  throw new InvalidArgumentError(problem);
}
