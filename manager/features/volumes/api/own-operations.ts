/** Shows the operations on volumes, which have records of their own, among all other operations. */
import { asOperation } from "../../../../shared/model/volumes/volume-operation-view.js";
import type { OwnOperations } from "../../../api/feature-rules.js";
import { allOperations } from "../../../scheduling/volumes/core/lookup/read-volumes.js";
import { findRecord } from "../../../store/records/core/read-records.js";
import { firstKey } from "../operations/core/nodes/choose-node.js";
import { cancelOperation } from "../operations/requests.js";
import { endedOperations } from "../records/core/ended-operations.js";
import { showEnded, showRunning } from "./core/show-operations.js";

export const operationsOnVolumes: OwnOperations = {
  list: (view) => [
    ...allOperations(view).map((running) => asOperation(showRunning(running), running.volumes)),
    ...endedOperations(view).map((ended) => asOperation(showEnded(ended), ended.volumes)),
  ],
  findRunning(view, id) {
    const running = findRecord(view, "volume-operation", id)?.facts;
    return running && asOperation(showRunning(running), running.volumes);
  },
  cancel(tx, id) {
    const running = findRecord(tx.view, "volume-operation", id)?.facts;
    if (running !== undefined) cancelOperation(tx, firstKey(running));
  },
};
