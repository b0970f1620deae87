/**
 * Finds the role that a request needs, and whether the audit log has it, in the declarations of the
 * routes. A request without a route, such as most requests to the host's engine, is for administrators.
 */
import type { ApiRoute } from "../../../shared/api-routes.js";
import type { ClientRole } from "../../../shared/docker-api/client-certificate.js";
import { isTopWithUnknownOptions } from "./ps-options.js";

/**
 * `task-operator`: an operator, for the container of a task that has no access to its host; an
 * administrator for all others.
 */
export type RouteRole = ClientRole | "task-operator";

export interface RouteRule {
  readonly role: RouteRole;
  /**
   * `request`: the audit log has the request itself, because it acts on a host or a volume. Other
   * routes need nothing: changes of the state, refusals and writes to an engine are recorded anyway.
   */
  readonly audit?: "request";
}

/** Matches the paths that the engine or the API's router may read differently than these rules do. */
const AMBIGUOUS = /%(2e|2f|5c)|\/\.{0,2}(\/|$)|[\\#;]/i;

interface RulePattern {
  readonly pattern: RegExp;
  readonly rule: RouteRule;
}

export class RouteRules {
  readonly #exact = new Map<string, RouteRule>();
  readonly #patternsByMethod = new Map<string, RulePattern[]>();

  constructor(routes: readonly (RouteRule & { readonly name: ApiRoute })[]) {
    for (const rule of routes) {
      if (!/[:*]/.test(rule.name)) {
        this.#exact.set(rule.name, rule);
        continue;
      }
      const [method = "", path = ""] = rule.name.split(" ");
      const patterns = this.#patternsByMethod.get(method) ?? [];
      patterns.push({ pattern: patternOf(path), rule });
      this.#patternsByMethod.set(method, patterns);
    }
  }

  /** @param path without version */
  roleOf(method: string, path: string): RouteRole {
    const bare = withoutQuery(path);
    // The content of an image may hold secrets. Only the cluster's registry answers these paths.
    if (bare.startsWith("/v2/")) return "operator";
    if (AMBIGUOUS.test(bare) || isTopWithUnknownOptions(path)) return "admin";
    // A `HEAD` request reads what `GET` reads.
    return this.#find(method === "HEAD" ? "GET" : method, bare)?.role ?? "admin";
  }

  /**
   * An ambiguous path counts too, because an administrator's request with it is executed.
   * @param routedPath without version, and as `asRouted` returns it
   */
  auditsRequest(method: string, routedPath: string): boolean {
    if (method === "GET") return false;
    return this.#find(method, routedPath)?.audit === "request";
  }

  #find(method: string, path: string): RouteRule | undefined {
    return (
      this.#exact.get(`${method} ${path}`) ??
      this.#patternsByMethod.get(method)?.find(({ pattern }) => pattern.test(path))?.rule
    );
  }
}

/** A parameter may be empty, as in the API's router. */
function patternOf(path: string): RegExp {
  const text = path.replace(/\*\w+/g, ".+").replace(/:\w+/g, "[^/]*");
  return new RegExp(`^${text}$`);
}

function withoutQuery(path: string): string {
  const queryAt = path.indexOf("?");
  return queryAt === -1 ? path : path.slice(0, queryAt);
}

/** The API's router ignores a fragment, and decodes escapes except those of delimiters. */
export function asRouted(path: string): string {
  const bare = path.replace(/[?#].*/s, "");
  if (!bare.includes("%")) return bare;
  try {
    return decodeURI(bare);
  } catch {
    // The router refuses such a path.
    return bare;
  }
}
