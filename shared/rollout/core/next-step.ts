/** Decides which services of a rollout can be deployed next, and when the rollout ends. */
import type { Dependency, Dependent } from "./dependency.js";
import type { ServiceState, ServiceStates } from "./rollout.js";
import type { ProgressRow } from "./rows.js";

const WAITING: ServiceState = { kind: "waiting" };

export interface RolloutStep<T> {
  /** The services to be deployed now. */
  readonly next: readonly T[];
  readonly verdict: "waiting" | "converged" | "failed";
  readonly rows: readonly ProgressRow[];
}

/** @param shown returns the name by which a row speaks of a dependency */
export function nextStep<T extends Dependent>(
  services: readonly T[],
  states: ServiceStates,
  shown = (name: string): string => name,
): RolloutStep<T> {
  const stateOf = (name: string): ServiceState => states.get(name) ?? WAITING;
  const next = services.filter(
    ({ name, dependencies }) =>
      stateOf(name).kind === "waiting" &&
      dependencies.every((dependency) => isMet(dependency, stateOf(dependency.name))),
  );
  const isBlocked = blockedServices(services, stateOf);
  const rows = services.map((service) => rowOf(service, stateOf, isBlocked, shown));
  const open = services.filter(
    ({ name }) =>
      stateOf(name).kind === "deployed" ||
      (stateOf(name).kind === "waiting" && !isBlocked.has(name)),
  );
  const failed = services.some(
    ({ name }) => stateOf(name).kind === "failed" || isBlocked.has(name),
  );
  if (open.length > 0) return { next, rows, verdict: "waiting" };
  return { next, rows, verdict: failed ? "failed" : "converged" };
}

function isMet({ condition, isRequired }: Dependency, state: ServiceState): boolean {
  if (state.kind === "failed") return !isRequired;
  return state.kind !== "waiting" && state.met.includes(condition);
}

/** The services that wait for a failed service, directly or through others. */
function blockedServices(
  services: readonly Dependent[],
  stateOf: (name: string) => ServiceState,
): ReadonlySet<string> {
  const blocked = new Set<string>();
  // The services are in start order, so each follows those that it depends on.
  for (const { name, dependencies } of services) {
    const isBlocked = dependencies.some(
      (dependency) =>
        dependency.isRequired &&
        (blocked.has(dependency.name) || stateOf(dependency.name).kind === "failed"),
    );
    if (isBlocked && stateOf(name).kind === "waiting") blocked.add(name);
  }
  return blocked;
}

function rowOf(
  { name, dependencies }: Dependent,
  stateOf: (name: string) => ServiceState,
  blocked: ReadonlySet<string>,
  shown: (name: string) => string,
): ProgressRow {
  const state = stateOf(name);
  switch (state.kind) {
    case "waiting": {
      const open = dependencies.filter(
        (dependency) => !isMet(dependency, stateOf(dependency.name)),
      );
      const names = open.map(
        (dependency) =>
          `${shown(dependency.name)} (${dependency.condition.replace("service_", "")})`,
      );
      const verb = blocked.has(name) ? "not deployed, because it needs" : "waits for";
      return { id: name, text: `${verb} ${names.join(", ")}` };
    }
    case "deployed":
      return { id: name, text: state.progress };
    case "converged":
      return { id: name, text: state.progress };
    case "failed":
      return { id: name, text: state.reason };
  }
}

/** Returns a number that grows with every step towards the end of the rollout, and only then. */
export function progressMade(states: ServiceStates): number {
  return [...states.values()].reduce((steps, state) => {
    switch (state.kind) {
      case "waiting":
        return steps;
      case "deployed":
        return steps + 1 + state.runningMax;
      case "converged":
        return steps + 2 + state.runningMax;
      case "failed":
        return steps + 1;
    }
  }, 0);
}
