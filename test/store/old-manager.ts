/** A manager of release 0.3.0 in the state, which keeps records in secrets, and its upgrade. */
import { planMigration } from "../../manager/leader/earlier-releases/record-migrator.js";
import type { Change } from "../../manager/store/core/change.js";
import type { Store } from "../../manager/store/store.js";
import type { NodeId } from "../../shared/model/ids.js";
import { STATE_FORMAT } from "../../shared/rpc/state-format.js";
import { SKEP_VERSION } from "../../shared/skep-version.js";
import { createNode, idOf } from "./samples.js";
import { change } from "./writes.js";

export const ADD_OLD_MANAGER = createNode("old", {
  description: { Release: { Version: "0.3.0", StateFormat: 8 } },
  manager: { memberId: "2.0", address: "" },
});

export const UPGRADE_MANAGER: Change = {
  kind: "observe-node",
  nodeId: idOf<NodeId>("old"),
  status: { state: "ready", message: "", address: "" },
  description: { Release: { Version: SKEP_VERSION, StateFormat: STATE_FORMAT } },
};

/** Upgrades the manager, and does what the leader does then. */
export async function migrateRecords(store: Store): Promise<void> {
  await change(store, UPGRADE_MANAGER);
  await change(store, ...planMigration(store.committed));
}
