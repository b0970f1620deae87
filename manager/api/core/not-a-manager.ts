/**
 * Docker's error messages for hosts without access to the cluster state; users and scripts
 * recognize them.
 */
import { NotAManagerError, SwarmLockedError } from "../../../shared/errors/cluster-error.js";

export function notInSwarm(): NotAManagerError {
  return new NotAManagerError(
    'This node is not a swarm manager. Use "docker swarm init" or "docker swarm join" to connect this node ' +
      "to swarm and try again.",
  );
}

/** @param managers `host:port` of the managers that this worker has recorded */
export function notAManager(managers: readonly string[]): NotAManagerError {
  const addresses = managers.length === 0 ? "" : ` The managers are at ${managers.join(", ")}.`;
  return new NotAManagerError(
    "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state. " +
      `Please run this command on a manager node or promote the current node to a manager.${addresses}`,
  );
}

/** The error for a manager that has restarted with autolock, and waits for `docker swarm unlock`. */
export function swarmLocked(): SwarmLockedError {
  return new SwarmLockedError(
    "Swarm is encrypted and needs to be unlocked before it can be used. " +
      'Please use "docker swarm unlock" to unlock it.',
  );
}
