import { once } from "node:events";
import { existsSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";

import { expect, onTestFinished, test } from "vitest";

import type { NodeId, TaskId } from "../../shared/model/ids.js";
import type { NodeNetworks } from "../../shared/model/node-networks.js";
import type { ServedRoute } from "../../shared/model/route-table.js";
import { ADMIN_SOCKET } from "../../shared/model/router.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { served } from "../../test/routes/real-caddy.js";
import { testLogger } from "../../test/setup/bug-watch.js";
import { describeIf } from "../../test/setup/requirements.js";
import { waitFor } from "../../test/setup/wait-for.js";
import { NO_CHOICE, withRouterNames } from "../network/dns/core/router-names.js";
import { Router, type RouterOptions } from "./router.js";

const TASK = "t1" as TaskId;
const TABLE = { routes: [], certificates: [], challengeSuffix: "", trustedProxies: [] };
const NO_MEMORY = existsSync("/dev/shm") ? undefined : "this machine has no /dev/shm";

/** Its Caddy accepts every configuration. */
async function servingRouter(options: Partial<RouterOptions> = {}, routes: ServedRoute[] = []) {
  const router = new Router({
    nodeId: `test-${process.pid}` as NodeId,
    kernel: { run: () => Promise.resolve({ status: 0, stdout: "", stderr: "" }) },
    networks: () => [],
    managers: () => [],
    isManager: () => true,
    isRetired: () => false,
    probePort: 0,
    report: () => undefined,
    chooseTasks: () => undefined,
    clock: new ManualClock(),
    logger: testLogger,
    ...options,
  });
  const caddy = createServer((_request, response) => response.end());
  await once(caddy.listen(join(await router.prepare(TASK), ADMIN_SOCKET)), "listening");
  onTestFinished(async () => {
    caddy.close();
    await router.remove(TASK);
  });
  await router.adopt(TASK, 1);
  router.setTable({ ...TABLE, routes, sequence: 1 });
  expect(await router.whyNotServing(TASK)).toBeUndefined();
  return router;
}

describeIf("the directory of a router", NO_MEMORY, () => {
  // The removal of the last route sends a new table and ends the task at the same time.
  test.each([0, 1, 2, 4, 8, 16, 32, 64])(
    "is deleted if its task ends %i turns of the event loop after a new table",
    async (turns) => {
      const router = await servingRouter();
      expect(await router.tasks()).toEqual([TASK]);

      router.setTable({ ...TABLE, sequence: 2 });
      const serving = router.whyNotServing(TASK);
      for (let turn = 0; turn < turns; turn++) await setImmediate();
      await router.remove(TASK);
      await serving;

      expect(await router.tasks()).toEqual([]);
    },
  );
});

describeIf("a router whose reload is pending", NO_MEMORY, () => {
  /** The task `new` replaces `old` before Caddy has the route. A reload ends only when the clock advances. */
  async function replaceTask(route: ServedRoute) {
    const clock = new ManualClock();
    let [choice, serving] = [NO_CHOICE, "old"];
    const node = (): NodeNetworks => {
      const endpoints = ["old", "new"].map((taskId, revision) => ({
        taskId,
        addresses: [taskId],
        state: taskId === serving ? "serving" : "silent",
        routed: { serviceId: "web", revision, pool: "main" },
      }));
      return { networks: [{ endpoints }] } as unknown as NodeNetworks;
    };
    const router = await servingRouter(
      { clock, networks: () => node().networks, chooseTasks: (next) => (choice = next) },
      [served("shop.test:3000")],
    );
    router.setTable({ ...TABLE, routes: [route], sequence: 2 });
    serving = "new";
    const reached = () => {
      const { networks } = withRouterNames(
        { listen: [], networks: [], clients: [] },
        node(),
        choice,
      );
      const names = new Map(networks[0]!.names);
      return [names.get("preferred.main.web.routes"), names.get("main.web.routes")].flat();
    };
    return { clock, reached, router };
  }

  test("keeps the old task until Caddy has the port of the new one", async () => {
    const route = served("shop.test:4000", { formerPorts: [3000] });
    const { clock, reached, router } = await replaceTask(route);
    expect(reached()).toEqual(["old", "old"]);
    const reloaded = router.whyNotServing(TASK);
    await waitFor(async () => {
      await clock.advance(1);
      expect(reached()).toEqual(["new", "new"]);
    });
    expect(await reloaded).toBeUndefined();
  });

  test("follows the tasks at once if the port stays", async () => {
    const { reached } = await replaceTask(served("shop.test:3000", { timeoutMs: 1_000 }));
    expect(reached()).toEqual(["new", "new"]);
  });
});
