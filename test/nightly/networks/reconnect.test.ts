// A host is disconnected and reconnected several times in a row: after each reconnection all names,
// virtual addresses, ports and FDB entries are correct on all hosts, whatever changed meanwhile.
import { setTimeout as sleep } from "node:timers/promises";

import { beforeAll, expect, test } from "vitest";

import { useFaultsLab } from "../../e2e/cluster/labs.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { describeWithLab } from "../../setup/requirements.js";
import { expectLatency } from "../../setup/tier.js";

const TIMES = 6;
const LOST_EVERY = 3;
/** At the limit at which witnesses find the host down; and until its tasks have been replaced. */
const AWAY_MS = { shortly: 1_000, afterLoss: 3_000 } as const;
const RECOVERY_LIMIT_MS = 2_000;
/** The documented limit: names are correct within a second of a change. */
const LOOK = { from: "client", withinMs: 1_000 };

describeWithLab("a host that is disconnected repeatedly", () => {
  const cluster = useFaultsLab({ managers: 1 });

  beforeAll(async () => {
    await cluster.expectDefaultFirewalls();
    await cluster.docker(["network", "create", "-d", "overlay", "front"]);
    await cluster.serve("app", ["--network", "front", "--publish", "8081:80", "--replicas", "6"]);
    await cluster.serve("client", ["--network", "front", "--mode", "global"]);
    await cluster.converged();
  });

  test("everything is correct after each reconnection", async () => {
    const recoveryMs: number[] = [];
    for (let time = 1; time <= TIMES; time += 1) {
      const isLost = time % LOST_EVERY === 0;
      await (isLost ? cluster.lose("host3") : cluster.lab.cut("host3"));
      await cluster.docker(["service", "scale", "--detach", `app=${5 + (time % 3)}`]);
      await sleep(isLost ? AWAY_MS.afterLoss : AWAY_MS.shortly);
      await cluster.lab.mend("host3");
      const reconnectedMs = performance.now();
      let askedMs = reconnectedMs;
      // Not `converged`: a node that is lost repeatedly is ready later each time, unlike its networks.
      await eventuallyPasses(async () => {
        askedMs = performance.now();
        expect(await cluster.networkErrors(LOOK), `time ${time}`).toEqual([]);
      });
      recoveryMs.push(Math.round(askedMs - reconnectedMs));
    }
    const figures = `correct after ${recoveryMs.join(", ")} ms`;
    expectLatency(Math.max(...recoveryMs), RECOVERY_LIMIT_MS, figures);
  });
});
