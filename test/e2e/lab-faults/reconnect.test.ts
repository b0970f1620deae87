// A host is disconnected and reconnected twenty times in a row: two seconds after each reconnection
// all names, virtual addresses, ports and FDB entries are correct on all hosts, whatever changed
// meanwhile.
import { setTimeout as sleep } from "node:timers/promises";

import { afterAll, beforeAll, expect, test } from "vitest";

import { Laboratory } from "../../../deploy/lab/laboratory.js";
import { describeWithLab } from "../../setup/requirements.js";
import { eventuallyPasses } from "../eventually.js";
import { LabConnectivity } from "../lab-connectivity.js";
import { TestCluster } from "../cluster/test-cluster.js";
import { labFolder } from "../lab-traces.js";
import { upTestLab } from "../cluster/labs.js";

const TIMES = 20;
/** At the limit at which witnesses find the host down, and long enough for its tasks to be replaced. */
const AWAY_MS = { shortly: 1_000, lost: 5_000 } as const;
const LOST_EVERY = 5;
const RECOVERY_LIMIT_MS = 2_000;

describeWithLab("a host that is disconnected repeatedly", () => {
  let lab: Laboratory;
  let on: TestCluster;
  const dir = labFolder();

  beforeAll(async () => {
    lab = await upTestLab({ dir, hosts: 3, managers: 1, liveRestore: "mixed" });
    on = new TestCluster(lab.dir);
    await on.expectDefaultFirewalls();
    await on.docker(["network", "create", "-d", "overlay", "front"]);
    await on.serve("app", ["--network", "front", "--publish", "8081:80", "--replicas", "6"]);
    await on.serve("client", ["--network", "front", "--mode", "global"]);
    await on.allRun({ app: 6, client: 3 });
  });

  afterAll(async () => {
    await Laboratory.clear(dir);
  });

  test("everything is correct within 2 s after each reconnection", async () => {
    const target = { service: "app", port: 8081, network: "front", clientService: "client" };
    const reach = await LabConnectivity.create(on, target);
    await eventuallyPasses(async () => expect(await reach.differences()).toEqual([]));
    const recoveryMs: number[] = [];
    for (let time = 1; time <= TIMES; time += 1) {
      await lab.cut("host3");
      await on.docker(["service", "scale", "--detach", `app=${5 + (time % 3)}`]);
      await sleep(time % LOST_EVERY === 0 ? AWAY_MS.lost : AWAY_MS.shortly);
      await lab.mend("host3");
      const reconnectedMs = performance.now();
      let askedMs = reconnectedMs;
      await eventuallyPasses(async () => {
        askedMs = performance.now();
        expect(await reach.differences(), `time ${time}`).toEqual([]);
      });
      recoveryMs.push(Math.round(askedMs - reconnectedMs));
    }
    const figures = `right after ${recoveryMs.join(", ")} ms`;
    expect(Math.max(...recoveryMs), figures).toBeLessThanOrEqual(RECOVERY_LIMIT_MS);
  });
});
