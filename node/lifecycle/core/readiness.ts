/** Whether this host can do its work in the cluster, and if not, why. */

export interface ReadinessFacts {
  /** The state as `docker info` reports it; `error` is empty if there is none. */
  readonly swarm: { readonly state: string; readonly error: string };
  /** Why this manager knows no leader. */
  readonly leaderProblem?: string;
  /** Absent while the host is in no cluster. */
  readonly session?: { readonly kind: "connected" | "searching"; readonly reason?: string };
  readonly engine?: { readonly kind: "answers" | "away"; readonly reason?: string };
}

/** @returns one sentence for each problem; empty if the host is ready */
export function readinessProblems(facts: ReadinessFacts): readonly string[] {
  const { engine, leaderProblem, session, swarm } = facts;
  if (swarm.state === "inactive") return ["this host is not in a swarm"];
  if (swarm.state === "pending") return ["this host is joining or leaving a swarm"];
  const found: string[] = [];
  // The session of a locked manager is missing for this reason alone.
  const isConnected = session?.kind === "connected" || swarm.state === "locked";
  if (swarm.error !== "") found.push(swarm.error);
  if (leaderProblem !== undefined) found.push(leaderProblem);
  if (!isConnected) found.push(`no session with a manager${reasonOf(session)}`);
  if (engine?.kind !== "answers") found.push(`the engine does not answer${reasonOf(engine)}`);
  return found;
}

function reasonOf(state: { readonly reason?: string } | undefined): string {
  return state?.reason === undefined ? "" : `: ${state.reason}`;
}
