/** A problem of a route or a router, and what it means for the route's state. */
import type { RouteStatus } from "../../../../shared/docker-api/routes.js";

export type State = RouteStatus["State"];

export interface Finding {
  /** The state that a route has at best with this problem. A problem with the state `ready` is a warning. */
  readonly state: State;
  readonly problem: string;
  /** Caddy has refused the route's configuration. */
  readonly isRefusal?: boolean;
}

export const NO_PROBLEM: Finding = { state: "ready", problem: "" };

export function worstState(states: readonly State[]): State {
  if (states.includes("failing")) return "failing";
  return states.includes("pending") ? "pending" : "ready";
}

export function failing(problem: string): Finding {
  return { state: "failing", problem };
}

export function pending(problem: string): Finding {
  return { state: "pending", problem };
}

export function warning(problem: string): Finding {
  return { state: "ready", problem };
}
