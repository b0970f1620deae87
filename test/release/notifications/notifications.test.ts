/** Webhooks with real daemons and a real receiver, from the command line. */
import { expect, test } from "vitest";

import { eventuallyPasses } from "../../e2e/eventually.js";
import { expectManagers, joinAsManager, nodesOf } from "../../e2e/nodes.js";
import { SkepdProcess } from "../../e2e/skepd-process.js";
import { revealed } from "../../setup/revealed.js";
import { waitFor } from "../../setup/wait-for.js";
import { TOKEN, WebhookReceiver } from "../../webhook-receiver.js";

function skep(skepd: SkepdProcess, line: string): Promise<string> {
  return skepd.skep.output(line.split(" "));
}

async function createWebhook(skepd: SkepdProcess, { url }: WebhookReceiver): Promise<void> {
  const created = await skepd.skep.run(["webhook", "create", "--url-stdin", "ops"], `${url}\n`);
  expect(created).toMatchObject({ code: 0, stdout: "ops\n" });
}

test("a job whose attempts are used up is reported once", async () => {
  using receiver = await WebhookReceiver.start();
  await using skepd = await SkepdProcess.init({ engine: "process" });
  await createWebhook(skepd, receiver);
  const job = "--mode replicated-job --replicas 2 --restart-max-attempts 1 --restart-delay 1ms";
  await skep(skepd, `service create --detach --name migrate ${job} none false`);
  await eventuallyPasses(async () =>
    expect(await skep(skepd, "webhook ls")).toMatch(/^ops +json +all +delivered, .*: status 200$/m),
  );
  expect(receiver.messages).toEqual(["Job migrate failed: task: non-zero exit (1)"]);
});

test("the next leader reports the loss of the former one, and what that left", async () => {
  using receiver = await WebhookReceiver.start();
  const start = (hostname: string) => SkepdProcess.start({ engine: "process", hostname });
  await using a = await start("host-a");
  await using b = await start("host-b");
  await using c = await start("host-c");
  await a.init();
  for (const other of [b, c]) await joinAsManager(other, a);
  await expectManagers([a, b, c]);
  expect(await nodesOf(b)).toContain("Leader host-a Ready");
  // The host of a killed daemon still answers, so its node is down only after this limit.
  await skep(b, "swarm update --session-limit 3s");
  await createWebhook(b, receiver);
  expect(await skep(c, "webhook test ops")).toBe("Delivered: status 200");
  const failUpdate = async (name: string, action: string): Promise<void> => {
    await skep(b, `service create --name ${name} --update-monitor 1s none sleep 10000`);
    await skep(b, `service update -d --update-failure-action ${action} --args false ${name}`);
  };
  const received = (count: number): Promise<void> =>
    waitFor(() => expect(receiver.messages.length).toBeGreaterThanOrEqual(count));
  const waitForResult = (state: string): Promise<void> =>
    eventuallyPasses(async () => expect(await skep(b, "webhook ls")).toContain(state));

  await failUpdate("web", "pause");
  await received(2);
  // Its crash loop would become a critical problem.
  await skep(b, "service rm web");
  receiver.respond = (response) => response.writeHead(503, { "retry-after": "600" }).end();
  await failUpdate("api", "rollback");
  await waitForResult("retrying");
  expect(a.logged("a webhook failed")).toMatchObject([{ webhook: "ops", problem: "status 503" }]);
  expect((await a.call({ path: "/metrics" })).text).toContain(
    'skep_webhook_failures_total{webhook="ops"} 1',
  );

  receiver.respond = (response) => response.end();
  await a.kill();
  await received(5);
  await a.start();
  await received(6);
  expect(receiver.messages).toEqual([
    "This is a test from Skep",
    expect.stringContaining("The deployment of web failed: update paused"),
    expect.stringContaining("The deployment of api failed: update rolled back"),
    receiver.messages[2],
    expect.stringContaining("Node host-a is down"),
    "Node host-a is up again",
  ]);
  expect(receiver.notifications[3]).toEqual(receiver.notifications[2]);
  for (const skepd of [a, b, c]) expect(revealed(skepd.readLog(), TOKEN)).toEqual([]);
});
