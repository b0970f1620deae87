/** What a task must pass to be ready: the ports of its routes, and the check that its labels give. */
import type { ServiceFrame } from "../docker-api/service-spec.js";
import type { TaskSpec } from "../docker-api/task-spec.js";
import { type Route, routeAddress, routesOf } from "./route.js";
import { distinctPorts, type Forwarding, type RoutePorts } from "./route-ports.js";
import { READY } from "./settings/table/ready.js";

/** The releases that read this format of the state also know readiness. */
export const READINESS_FORMAT = 9;

export function routePortsOf(frame: ServiceFrame | undefined): RoutePorts {
  const ports: [address: string, port: number][] = [];
  for (const route of routesOf(frame))
    if (route.target.kind === "tasks") ports.push([routeAddress(route), route.target.port]);
  return Object.fromEntries(ports);
}

/** No probe has an address: that is always the task's own. */
export type Probe = PortProbe | CommandProbe;

export interface CommandProbe {
  readonly kind: "command";
  readonly command: readonly string[];
  /** What the description of a failure calls the command. The default is "its check". */
  readonly subject?: string;
  /** Receives the end of the command's output when it has ended. Passwords in it are not masked. */
  readonly onOutput?: (output: string) => void;
}

export type PortProbe =
  | { readonly kind: "tcp"; readonly port: number }
  | {
      readonly kind: "http";
      readonly port: number;
      readonly path: string;
      /** The host name of a route, because frameworks refuse names that they do not know. */
      readonly hostHeader: string;
      readonly forwarding?: Forwarding;
      /** The lowest status that fails. Default: 400. */
      readonly failsFrom?: number;
    };

export interface Check {
  /** All must pass, in this order. */
  readonly probes: readonly Probe[];
  readonly intervalMs: number;
  readonly timeoutMs: number;
  readonly retries: number;
}

export interface ReadinessCheck extends Check {
  readonly deadlineMs: number | undefined;
}

/** Returns undefined if there is nothing to check, so that tasks are ready as soon as they run. */
export function readinessCheck(
  { ContainerSpec }: TaskSpec,
  routePorts: RoutePorts = {},
  forwarding?: Forwarding,
): ReadinessCheck | undefined {
  const routed = distinctPorts(routePorts);
  const { cmd, path, port = routed[0], ...timing } = READY.read(ContainerSpec?.Labels);
  const probes = routed
    .filter((routedPort) => routedPort !== port)
    .map((routedPort): Probe => ({ kind: "tcp", port: routedPort }));
  if (port !== undefined)
    probes.unshift(
      path === undefined
        ? { kind: "tcp", port }
        : {
            kind: "http",
            port,
            path,
            hostHeader: hostsOf(routePorts, port)[0] ?? "localhost",
            ...(forwarding && { forwarding }),
          },
    );
  if (cmd !== undefined) probes.push({ kind: "command", command: cmd });
  if (probes.length === 0) return undefined;
  const { deadline: deadlineMs, interval: intervalMs, retries, timeout: timeoutMs } = timing;
  return { probes, intervalMs, timeoutMs, retries, deadlineMs };
}

/**
 * If a check has no deadline, only the failures that look like a mistake become overdue. Some
 * programs open a port for metrics or debugging before their main one, so that case gets more time.
 * So does a program that says that it is unavailable, because it may be warming up.
 */
export const OVERDUE_AFTER_MS: Partial<Record<string, number>> = {
  "other-address": 15_000,
  "other-port": 60_000,
  "server-error": 30_000,
  unavailable: 60_000,
  "wrong-answer": 30_000,
};

/** A change may repair a task that was not ready before it. The task gets its deadline again, and one more check. */
export function repairTimeMs(template: TaskSpec | undefined, reason = ""): number {
  const { deadline, interval } = READY.read(template?.ContainerSpec?.Labels);
  const defaultLimitMs = OVERDUE_AFTER_MS[reason] ?? 0;
  return (deadline ?? defaultLimitMs) + interval;
}

export function hasReadinessSettings({ ContainerSpec }: TaskSpec): boolean {
  return READY.settings.some(({ label }) => ContainerSpec?.Labels?.[label] !== undefined);
}

/** The names that a check of this port can send as `Host`. */
export function hostsOf(routePorts: RoutePorts, port: number): string[] {
  return Object.keys(routePorts)
    .filter((address) => routePorts[address] === port && !address.startsWith("*"))
    .map((address) => address.replace(/\/.*/, ""));
}

export function forwardingOf({ path, target, tls }: Route): Forwarding {
  const isStripped = target.kind === "tasks" && target.prefix === "stripped" && path !== "";
  return { scheme: tls.kind === "off" ? "http" : "https", ...(isStripped && { prefix: path }) };
}

/**
 * Returns the forwarded headers for the readiness path; undefined if there is no such path, or no
 * route leads to its port.
 */
export function readyForwardingOf(
  { ContainerSpec }: TaskSpec,
  frame: ServiceFrame,
): Forwarding | undefined {
  const { path, port = distinctPorts(routePortsOf(frame))[0] } = READY.read(ContainerSpec?.Labels);
  if (path === undefined) return undefined;
  const routes = routesOf(frame).filter(
    ({ target }) => target.kind === "tasks" && target.port === port,
  );
  // The check sends the first full name as `Host`.
  const route = routes.find(({ host }) => !host.startsWith("*")) ?? routes[0];
  return route && forwardingOf(route);
}
