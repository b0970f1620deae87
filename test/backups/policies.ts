/** Sample services whose volumes have backup policies. */
import { putVolume } from "../../manager/features/volumes/records/write-volumes.js";
import {
  findVolume,
  newVolume,
} from "../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import type { Change } from "../../manager/store/core/change.js";
import type { StoreWriter } from "../../manager/store/store-access.js";
import type { Mount } from "../../shared/docker-api/mount.js";
import { backupLabel, type BackupSettings } from "../../shared/model/backup-policy.js";
import type { NodeId, ServiceId } from "../../shared/model/ids.js";
import { STATE_FORMAT } from "../../shared/rpc/state-format.js";
import { sampleCluster, sampleNode, sampleService } from "../samples/objects.js";

export const NODE = "n1" as NodeId;

export const CREATE_CLUSTER: readonly Change[] = [
  { kind: "create-cluster", cluster: sampleCluster() },
  {
    kind: "create-node",
    node: sampleNode({ id: NODE, release: { Version: "0.4.0", StateFormat: STATE_FORMAT } }),
  },
];

export function volumeMount(Source: string): Mount {
  return { Type: "volume", Source, Target: `/${Source}` };
}

export function labelsOf(
  policies: Readonly<Record<string, BackupSettings>>,
): Record<string, string> {
  return Object.fromEntries(
    Object.entries(policies).flatMap(([volume, settings]) =>
      Object.entries(settings).map(([key, value]) => [backupLabel(volume, key), value]),
    ),
  );
}

/** Creates the service and the records of its volumes, whose copies are on `NODE`. Its name is also its id. */
export function addPolicyService(
  store: StoreWriter,
  name: string,
  Mounts: Mount[],
  policies: Record<string, BackupSettings>,
): Promise<void> {
  const { revision, service } = sampleService({
    id: name,
    name,
    template: { ContainerSpec: { Mounts } },
  });
  return store.update((tx) => {
    const frame = { ...service.frame, Labels: labelsOf(policies) };
    tx.apply({ kind: "create-service", service: { ...service, frame }, revision });
    for (const { Source = "" } of Mounts.filter(({ Type }) => Type === "volume")) {
      const key = Source.replace("{{.Task.Slot}}", "1");
      const volume = findVolume(tx.view, key) ?? newVolume(tx.view, key);
      const place = { id: key, name: key, nodeId: NODE, hostname: NODE };
      const settings = policies[Source];
      putVolume(tx, {
        ...volume,
        slots: [...volume.slots, `${name}.1`],
        copies: [{ ...place, role: "current", origin: { kind: "empty", atMs: 0 }, lineage: "" }],
        ...(settings && { policy: { settings, serviceId: name as ServiceId } }),
      });
    }
  });
}
