/** The verdict on a release that fails most requests from its start, and what holds that verdict back. */
import { expect, test } from "vitest";

import { type WatchStep, WatchWorld } from "../../../../../test/scenarios/watch-world.js";

const RELEASE = "update web image=v2";

const requests =
  (count: number, errors: number, clients?: number): WatchStep =>
  (shop) =>
    shop.stream("web.test", count, errors, clients);
const OUTAGE = requests(20, 20);

/** The watch begins 7 s after the last step, and has run for 4 s when this returns. */
async function failuresAfter(steps: readonly WatchStep[], before: readonly WatchStep[] = []) {
  const shop = await WatchWorld.start();
  await shop.run(requests(20, 0), "wait 30s", ...before);
  await shop.deploy(...steps);
  await shop.run("wait 4s");
  return shop.failures;
}

test.each([20, 13])(
  "a release fails within 11 s if %i of 20 requests fail from its start",
  async (errors) => {
    expect(await failuresAfter([RELEASE, requests(20, errors)])).toMatchObject([
      { number: 2, undoes: true },
    ]);
  },
);

test.each<[string, WatchStep[], WatchStep[]?]>([
  ["less than half of the requests fail", [RELEASE, requests(20, 9)]],
  ["one client causes the errors", [RELEASE, requests(20, 20, 1)]],
  ["there are few requests", [RELEASE, requests(2, 2, 2)]],
  [
    "as many requests failed before",
    [requests(20, 0), "wait 6s", RELEASE, OUTAGE],
    [requests(20, 19), "wait 1m"],
  ],
  ["the errors began during the deployment, before its tasks", [OUTAGE, "wait 5s", RELEASE]],
  ["the errors began after the new tasks had worked", [RELEASE, "wait 4s", OUTAGE]],
  ["the errors have ended", [RELEASE, OUTAGE, "wait 6s", requests(20, 0)]],
  ["a host is lost", [RELEASE, OUTAGE, "down n3"]],
  ["the database fails over", [RELEASE, OUTAGE, "fail db.1"]],
  ["the release has restarted the database", [RELEASE, "update db volume=data", OUTAGE]],
  [
    "an unchanged service fails too",
    [RELEASE, OUTAGE, (shop) => shop.stream("worker.test", 20, 20)],
  ],
])("the verdict waits if %s", async (_, steps, before) => {
  expect(await failuresAfter(steps, before)).toEqual([]);
});
