import { expect, test } from "vitest";

import type { NodeId } from "../../../shared/model/ids.js";
import { isUnreported } from "../../../shared/model/node.js";
import { silentLogger } from "../../../shared/ports/logger.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import { CREATE_CLUSTER } from "../../../test/backups/policies.js";
import { sampleNode } from "../../../test/samples/objects.js";
import { change } from "../../../test/store/writes.js";
import { formatMemberId } from "../../consensus/membership/core/member-ids.js";
import { startEpoch } from "../../consensus/membership/start-epoch.js";
import { createMemoryStore } from "../../store/memory-store.js";
import { Liveness } from "./core/liveness.js";
import { NodeWriter } from "./node-writer.js";

test("each node of a large restored state stays unreported until it describes its host", async () => {
  const clock = new ManualClock();
  const { store } = createMemoryStore({ clock });
  await change(store, ...CREATE_CLUSTER);
  for (let number = 0; number < 1_100; number++)
    await change(store, { kind: "create-node", node: sampleNode({ id: `w${number}` }) });
  await startEpoch(store, { member: formatMemberId(1, 0), nodeId: "new" as NodeId });
  expect(store.committed.nodes().every(isUnreported)).toBe(true);

  const nodeId = "w0" as NodeId;
  const liveness = new Liveness(clock.nowMs());
  const writer = new NodeWriter({ store, liveness, logger: silentLogger });
  liveness.sessionStarted(nodeId, { periodMs: 500, engineReported: { kind: "answers" } }, 0);
  await writer.register(nodeId, { address: "10.0.0.1" });
  expect(isUnreported(store.committed.node(nodeId))).toBe(true);
  await writer.register(nodeId, { address: "10.0.0.1", description: { Volumes: {} } });
  expect(isUnreported(store.committed.node(nodeId))).toBe(false);
});
