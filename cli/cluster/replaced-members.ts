/** Waits for the replicas that start empty on another node after `cluster remove` has given up their volumes. */
import type { Service } from "../../shared/docker-api/service-spec.js";
import { backupPolicyOf, backupSettingsOf } from "../../shared/model/backup-policy.js";
import { volumesAreReplicated } from "../../shared/model/volumes/local-volumes.js";
import { serviceProblem } from "./core/cluster-health.js";
import type { Fleet } from "./fleet.js";
import type { Managers } from "./managers.js";

/** @returns the ids of the services that declare a volume replicated */
export async function servicesWithMembers(managers: Managers): Promise<string[]> {
  const services = await managers.request("GET /services");
  const hasReplicatedVolume = ({ Spec: { Labels } }: Service): boolean => {
    const policies = [...backupSettingsOf(Labels).keys()].map((volume) =>
      backupPolicyOf(Labels, volume),
    );
    return volumesAreReplicated(Labels) || policies.some((policy) => policy?.replicated);
  };
  return services.filter(hasReplicatedVolume).map(({ ID }) => ID);
}

/**
 * Waits until the replaced replicas are ready, so that the next host can be removed. A replica that
 * fits on no node is not awaited, because it needs `cluster add`.
 */
export async function waitForMembers(
  fleet: Fleet,
  managers: Managers,
  serviceIds: readonly string[],
  limitMs: number,
): Promise<void> {
  for (const id of new Set(serviceIds)) {
    const { Name: label = id } = (await managers.request("GET /services/:id", { id })).Spec;
    const filters = JSON.stringify({ service: [id], "desired-state": ["running"] });
    await fleet.waitUntil({ label, limitMs, step: "replacing its task" }, async () => {
      const services = await managers.request("GET /services", { query: { status: true } });
      const tasks = await managers.request("GET /tasks", { query: { filters } });
      const refusal = tasks.find(({ NodeID, Status }) => !NodeID && Status.Err)?.Status.Err;
      const problem = serviceProblem(services.filter(({ ID }) => ID === id));
      if (refusal === undefined && problem !== undefined)
        return `${problem}\nTo finish the removal without it, repeat the command with --force.`;
      fleet.show(
        label,
        refusal === undefined ? "ready" : `a task waits for a new host: ${refusal}`,
      );
      return undefined;
    });
  }
}
