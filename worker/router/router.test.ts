import { once } from "node:events";
import { existsSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";

import { expect, onTestFinished, test } from "vitest";

import type { NodeId, TaskId } from "../../shared/model/ids.js";
import { ADMIN_SOCKET } from "../../shared/model/router.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { testLogger } from "../../test/setup/bug-watch.js";
import { describeIf } from "../../test/setup/requirements.js";
import { Router } from "./router.js";

const TASK = "t1" as TaskId;
const TABLE = { routes: [], certificates: [], challengeSuffix: "", trustedProxies: [] };
const NO_MEMORY = existsSync("/dev/shm") ? undefined : "this machine has no /dev/shm";

/** Its Caddy accepts every configuration. */
async function servingRouter() {
  const router = new Router({
    nodeId: `test-${process.pid}` as NodeId,
    kernel: { run: () => Promise.resolve({ status: 0, stdout: "", stderr: "" }) },
    networks: () => [],
    managers: () => [],
    isManager: () => true,
    isRetired: () => false,
    probePort: 0,
    report: () => undefined,
    avoidTasks: () => undefined,
    clock: new ManualClock(),
    logger: testLogger,
  });
  const caddy = createServer((_request, response) => response.end());
  await once(caddy.listen(join(await router.prepare(TASK), ADMIN_SOCKET)), "listening");
  onTestFinished(async () => {
    caddy.close();
    await router.remove(TASK);
  });
  await router.adopt(TASK, 1);
  router.setTable({ ...TABLE, sequence: 1 });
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
      const served = router.whyNotServing(TASK);
      for (let turn = 0; turn < turns; turn++) await setImmediate();
      await router.remove(TASK);
      await served;

      expect(await router.tasks()).toEqual([]);
    },
  );
});
