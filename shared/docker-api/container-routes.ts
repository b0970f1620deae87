/**
 * The requests about one container that managers pass on to the host of a task. Everything that
 * changes what the cluster decides (`stop`, `rm`, `update` …) is missing: services have commands for
 * it.
 */
import type {
  ContainerInspect,
  ExecConfig,
  ExecInspect,
  ExecStartConfig,
} from "./engine-bodies.js";

/** Actions by method. */
type Actions = Readonly<Record<string, readonly string[]>>;

const CONTAINER_ACTIONS: Actions = {
  GET: ["archive", "changes", "export", "json", "logs", "stats", "top"],
  HEAD: ["archive"],
  POST: ["attach", "exec", "kill", "resize", "restart", "wait"],
  PUT: ["archive"],
};
/** Additions to Docker's API, under `/skep/v1`. */
const OWN_ACTIONS: Actions = { POST: ["connect", "probe"] };
const EXEC_ACTIONS: Actions = { GET: ["json"], POST: ["resize", "start"] };

export interface ContainerRoute {
  readonly kind: "containers" | "exec";
  /** Id or name of the container, or id of the exec instance. */
  readonly id: string;
  readonly action: string;
  /** Empty, or begins with `?`. */
  readonly query: string;
}

const OWN_PREFIX = "/skep/v1";
const ROUTE =
  /^(?<own>\/skep\/v1)?\/(?<kind>containers|exec)\/(?<id>[^/?]+)\/(?<action>[a-z]+)(?<query>\?.*)?$/s;

/**
 * @param path without its version
 * @returns undefined for any other request
 */
export function parseContainerRoute(
  method: string | undefined,
  path: string,
): ContainerRoute | undefined {
  const { kind, id = "", action = "", own, query = "" } = ROUTE.exec(path)?.groups ?? {};
  if (kind !== "containers" && kind !== "exec") return undefined;
  const ofEngine = kind === "containers" ? CONTAINER_ACTIONS : EXEC_ACTIONS;
  const actions = own === undefined ? ofEngine : OWN_ACTIONS;
  if (actions[method ?? "GET"]?.includes(action) !== true) return undefined;
  const decoded = decode(id);
  return decoded === undefined ? undefined : { kind, id: decoded, action, query };
}

export function formatContainerRoute({ kind, id, action, query }: ContainerRoute): string {
  const prefix = isOwnAction(action) ? OWN_PREFIX : "";
  return `${prefix}/${kind}/${encodeURIComponent(id)}/${action}${query}`;
}

/** Whether only Skep's nodes know the action; no engine does. */
export function isOwnAction(action: string): boolean {
  return OWN_ACTIONS["POST"]?.includes(action) === true;
}

/** The response of `POST /skep/v1/containers/{id}/probe?port=80&addresses=A,B&vip=A`. */
export interface ProbeResponse {
  /** The backends of `vip` in the container's rules; empty if it is refused, and absent without a rule. */
  readonly Backends?: readonly string[];
  /** TCP connections from the container, in the order of `addresses`. */
  readonly Connections: readonly ProbedConnection[];
}

export interface ProbedConnection {
  /** `connected`, `timeout`, or the error's code. */
  readonly Outcome: string;
  readonly Ms: number;
  /** The source address; empty without a connection. */
  readonly From: string;
}

export const PROBED_ADDRESSES_MAX = 100;

function decode(text: string): string | undefined {
  try {
    return decodeURIComponent(text);
  } catch {
    return undefined;
  }
}

export interface ContainerRoutes {
  "GET /containers/:id/json": { response: ContainerInspect };
  "GET /containers/:id/logs": { download: true };
  "GET /containers/:id/stats": { lines: unknown };
  "GET /containers/:id/top": { response: unknown };
  "GET /containers/:id/archive": { download: true };
  "PUT /containers/:id/archive": { upload: true; response: undefined };
  "GET /containers/:id/changes": { response: unknown };
  "GET /containers/:id/export": { download: true };
  "POST /containers/:id/attach": { connection: true };
  "POST /containers/:id/exec": { body: ExecConfig; response: { Id: string } };
  "POST /containers/:id/kill": { response: undefined };
  "POST /containers/:id/resize": { response: undefined };
  "POST /containers/:id/restart": { response: undefined };
  "POST /containers/:id/wait": { response: unknown };
  "POST /skep/v1/containers/:id/connect": { connection: true };
  "POST /skep/v1/containers/:id/probe": { response: ProbeResponse };
  "GET /exec/:id/json": { response: ExecInspect };
  "POST /exec/:id/resize": { response: undefined };
  /** With `Detach`, the request does not become a connection to the process. */
  "POST /exec/:id/start": { body: ExecStartConfig; connection: true; response: undefined };
  "GET /skep/v1/exec/:id/ws": { connection: true };
}
