/** The dependencies that every route of the API shares, and the linearizable read. */
import type { EngineClient } from "../../shared/engine/engine-client.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { Random } from "../../shared/ports/random.js";
import { leaderTimeoutMs, SLOW_LEADER_MS } from "../leader/forward/leader-timeout.js";
import type { StoreView } from "../store/core/view.js";
import type { ApiHost, ApiManager } from "./api-host.js";
import type { FeatureRules } from "./feature-rules.js";

export interface ApiContext {
  readonly host: ApiHost;
  readonly features: readonly FeatureRules[];
  readonly clock: Clock;
  readonly logger: Logger;
  /** Source of the ids and generated names of new objects. */
  readonly random: Random;
  readonly engine: EngineClient;
  /** Aborted when the server has closed. */
  readonly closed: AbortSignal;
}

/**
 * For what a route keeps between requests, such as a cache. Declarations are shared by all servers of
 * a process, so each server gets its own value at its first use.
 */
export function perServer<T>(create: (context: ApiContext) => T): (context: ApiContext) => T {
  const values = new WeakMap<ApiContext, T>();
  return (context) => values.getOrInsertComputed(context, create);
}

/**
 * Runs `read` on committed state that includes every write acknowledged before this request.
 * @throws NotAManagerError, NoLeaderError, and what `read` throws.
 */
export async function readCommitted<T>(
  context: ApiContext,
  read: (view: StoreView, manager: ApiManager) => T,
): Promise<T> {
  const manager = context.host.manager();
  const timeout = new AbortController();
  const giveUp = (): void => timeout.abort(manager.whyUnavailable());
  let timer = context.clock.after(leaderTimeoutMs(manager.electionTimeoutMs), () => {
    if (manager.hasLeader) timer = context.clock.after(SLOW_LEADER_MS, giveUp);
    else giveUp();
  });
  try {
    await manager.readIndex(timeout.signal);
  } finally {
    timer.cancel();
  }
  return read(manager.store.committed, manager);
}
