/**
 * As in Docker, a network of a host's engine and one of the cluster cannot have the same name:
 * `docker run` would join one of them, and `network inspect` show the other.
 */
import {
  ClusterError,
  NameConflictError,
  NotAManagerError,
} from "../../../shared/errors/cluster-error.js";
import type { ApiContext } from "../api-context.js";
import { dockerOf } from "../engine/request-engine.js";

/** An engine that hangs must not hold up the networks of the cluster for long. */
const ENGINE_LIMIT_MS = 5_000;

/**
 * The check needs no leader. A worker knows only the networks that it serves.
 * @throws NameConflictError
 */
export function checkFreeInCluster({ host }: ApiContext, name: string): void {
  let isTaken: boolean;
  try {
    isTaken = host.manager().store.committed.networkByName(name) !== undefined;
  } catch (error) {
    if (!(error instanceof NotAManagerError)) throw error;
    isTaken = host.networks?.().some((network) => network.name === name) === true;
  }
  if (isTaken) throw new NameConflictError("network", name);
}

/** Networks of Docker Swarm do not count: a migration creates them again. @throws NameConflictError */
export async function checkFreeInEngine({ engine }: ApiContext, name: string): Promise<void> {
  if (engine.socketPath === undefined) return;
  const docker = await dockerOf(engine, ENGINE_LIMIT_MS);
  const networks = await docker.listNetworks().catch((error: unknown) => {
    if (error instanceof ClusterError) return [];
    throw error;
  });
  if (networks.some(({ Name, Scope }) => Name === name && Scope === "local"))
    throw new NameConflictError("network", name);
}
