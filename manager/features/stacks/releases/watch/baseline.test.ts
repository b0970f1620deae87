/** The errors with which a watch compares a release. */
import { describe, expect, test } from "vitest";

import { outage, WatchWorld } from "../../../../../test/scenarios/watch-world.js";
import { findRecord } from "../../../../store/records/core/read-records.js";

describe("the baseline", () => {
  test.each([
    [22, "succeeded"],
    [60, "failed"],
  ])(
    "of 20 percent outlasts elections: a release with %i percent has %s",
    async (percentage, state) => {
      const shop = await WatchWorld.start();
      shop.visit("web.test", 20);
      await shop.run("wait 1m");
      await shop.changeLeader();
      shop.visit("web.test", percentage);
      await shop.deploy("update web image=v2 watch=1m", "wait 20s");
      await shop.changeLeader();
      await shop.run("wait 62s");
      expect(shop.watch.State).toBe(state);
    },
  );

  test.each([
    [80, "wait 0s"],
    [40, "wait 20s"],
  ])("has %i percent that began just before the deployment", async (percentage, earlierOutage) => {
    const shop = await WatchWorld.start();
    await outage(shop, earlierOutage);
    await shop.run("wait 2m");
    shop.visit("web.test", percentage);
    await shop.run("wait 20s");
    await shop.deploy("update web image=v2 watch=1m");
    await shop.run("wait 62s");
    expect(shop.watch.State).toBe("succeeded");
  });

  test.each([
    ["has not the errors of an outage that is over", 1, "failed"],
    ["has the errors of outages that keep returning", 3, "succeeded"],
  ])("%s", async (_, outages, state) => {
    const shop = await WatchWorld.start();
    for (let count = 0; count < outages; count++) {
      await outage(shop, "wait 20s");
      await shop.run("wait 30s");
    }
    await shop.deploy("update web image=v2 watch=1m");
    shop.visit("web.test", 35);
    await shop.run("wait 62s");
    expect(shop.watch.State).toBe(state);
  });

  test.each([
    [5, "succeeded"],
    [25, "failed"],
  ])("keeps the usual errors around an outage: %i percent has %s", async (percentage, state) => {
    const shop = await WatchWorld.start();
    shop.visit("web.test", 5);
    await shop.run("wait 30s");
    shop.visit("web.test", 100);
    await shop.run("wait 30s");
    shop.visit("web.test", 5);
    await shop.run("wait 30s");
    await shop.deploy("update web image=v2 watch=1m");
    shop.visit("web.test", percentage);
    await shop.run("wait 62s");
    expect(shop.watch.State).toBe(state);
  });

  test("loses the errors of an outage that ends after the deployment has begun", async () => {
    const shop = await WatchWorld.start();
    shop.visit("web.test", 100);
    await shop.run("wait 20s");
    await shop.deploy("update web image=v2 watch=2m");
    await outage(shop, "wait 20s");
    await shop.run("wait 15s");
    shop.visit("web.test", 35);
    await shop.run("wait 2m");
    expect(shop.watch.State).toBe("failed");
  });

  test("of two requests does not excuse the release that follows a repair within its watch", async () => {
    const shop = await WatchWorld.start();
    await shop.run("wait 10s");
    shop.visitOnce("web.test", { requests: 2, errors: 1 });
    await shop.run("wait 20s");
    await shop.deploy("update web image=repaired");
    shop.visit("web.test", 0);
    await shop.run("wait 30s");
    await shop.deploy("update web image=broken");
    shop.visit("web.test", 90);
    await shop.run("wait 45s");
    expect(shop.failures).toMatchObject([{ number: 3, services: ["web"] }]);
  });

  test("is not written while the errors are steady, and is removed when they end", async () => {
    const shop = await WatchWorld.start();
    const stored = () => findRecord(shop.world.view, "release-baseline", "shop");
    shop.visit("web.test", 20);
    await shop.run("wait 6m");
    const { version } = stored()!;
    await shop.run("wait 5m");
    expect(stored()?.version).toBe(version);
    shop.visit("web.test", 0);
    await shop.run("wait 6m");
    expect(stored()).toBeUndefined();
  });
});
