import { afterEach, beforeEach, expect, test } from "vitest";

import { FakeDaemon } from "../../../test/setup/fake-daemon.js";
import { runSkep } from "../../../test/setup/run-skep.js";

let daemon: FakeDaemon;

function answer(path: string, value: unknown): void {
  daemon.handlers.set(`GET /skep/v1/${path}`, () => value);
}

async function status(...flags: string[]): Promise<string> {
  return (await runSkep(["status", ...flags], { socketPath: daemon.socketPath })).stdout;
}

beforeEach(async () => {
  daemon = await FakeDaemon.start({});
  answer("problems", { Open: [], Pending: [] });
  answer("overview/hosts", []);
  answer("overview/stacks", [{ Name: "shop", Running: 1, Desired: 1, URLs: [] }]);
  answer("backups", { Repository: "/backups", Volumes: [] });
});
afterEach(() => daemon[Symbol.asyncDispose]());

test("skep status says that a monitor is missing, after the notifications", async () => {
  answer("webhooks", []);
  expect((await status()).split("\n\n").at(-1)).toMatchInlineSnapshot(`
    "Backups: 0 scheduled.
    Missing for production (\`skep docs production\`):
    - Notifications of problems: run \`skep webhook create NAME\`
    - An outside monitor: run \`skep monitor set\`
    "
  `);
  expect(JSON.parse(await status("--format", "json"))).toMatchObject({
    State: "ok",
    Missing: [{ Kind: "notifications" }, { Kind: "monitor" }],
  });
});

test("skep status shows a monitor that is set, in place of the hint", async () => {
  const Monitor = { State: "pending", Since: "2026-01-01T00:00:00Z", Message: "" };
  answer("monitor", Monitor);
  expect(await status()).toMatch(/Backups: 0 scheduled\.\nOutside monitor: not called yet\n$/);
  expect(JSON.parse(await status("--format", "json"))).toMatchObject({ Monitor, Missing: [] });
});
