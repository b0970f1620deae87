/** The outside monitor with real daemons and a real receiver, from the command line. */
import { expect, test } from "vitest";

import { FIRST_CALL_MS } from "../../../manager/features/outside-monitor/core/plan-call.js";
import { eventuallyPasses, WAIT_TIMEOUT_MS } from "../../e2e/eventually.js";
import { expectManagers, joinAsManager, nodesOf } from "../../e2e/nodes.js";
import { SkepdProcess } from "../../e2e/skepd-process.js";
import { revealed } from "../../setup/revealed.js";
import { TOKEN, WebhookReceiver } from "../../webhook-receiver.js";

test("the next leader goes on with the calls, and no log shows the URL", async () => {
  using monitor = await WebhookReceiver.start();
  const start = (hostname: string) => SkepdProcess.start({ engine: "process", hostname });
  await using a = await start("host-a");
  await using b = await start("host-b");
  await using c = await start("host-c");
  await a.init();
  for (const other of [b, c]) await joinAsManager(other, a);
  await expectManagers([a, b, c]);
  expect(await nodesOf(b)).toContain("Leader host-a Ready");
  const set = await c.skep.run(["monitor", "set", "--url-stdin"], monitor.url);
  expect(set).toMatchObject({ code: 0 });

  await a.kill();
  await eventuallyPasses(async () => expect((await nodesOf(b)).join()).toMatch(/Leader host-[bc]/));
  const callsBefore = monitor.pings.length;
  await a.start();
  await eventuallyPasses(async () => {
    expect(monitor.pings.length).toBeGreaterThan(callsBefore);
    expect(await c.skep.output(["monitor", "status"])).toContain("the last call succeeded");
  }, FIRST_CALL_MS + WAIT_TIMEOUT_MS);
  for (const skepd of [a, b, c]) expect(revealed(skepd.readLog(), TOKEN)).toEqual([]);
});
