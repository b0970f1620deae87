// The verdicts of the stacks in Chromium.
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { basename, join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { MIN_AVAILABLE_LABEL } from "../../../shared/model/availability.js";
import { STACK_LABEL } from "../../../shared/model/stack.js";
import { chromiumObstacle, launchChromium } from "../../browser/chromium.js";
import { DESKTOP, reviewPage } from "../../browser/review-page.js";
import { DrillFixture, HOSTS, mounting, SYNC_CHECK } from "../../setup/drill-fixture.js";
import { describeIf } from "../../setup/requirements.js";

/** An API that runs from its sources lacks these files. */
const BUILT = join(import.meta.dirname, "../../../dist/bundle/dashboard");

describeIf("the dashboard", chromiumObstacle(), () => {
  test("shows the verdict of each stack, with its findings", { timeout: 180_000 }, async () => {
    const cluster = await DrillFixture.start();
    await using api = cluster.api;
    cluster.agent = ({ url = "" }, response) =>
      response.writeHead(url.includes("image=") ? 200 : 503).end();
    await cluster.runMembers(
      {
        [STACK_LABEL]: "shop",
        [MIN_AVAILABLE_LABEL]: "2",
        "skep.volumes.replicated": "true",
      },
      { Labels: SYNC_CHECK },
    );
    await cluster.setVolumes("b1", { data: "db.3", posts: "blog_db.1" });
    await cluster.run("blog_db", ["b1"], mounting("volume", "posts"), { [STACK_LABEL]: "blog" });
    await cluster.run("blog_web", HOSTS, mounting("bind", "/srv/uploads"), {
      [STACK_LABEL]: "blog",
    });
    await cluster.run("cache", ["a1"]);

    const client = { name: "viewer", role: "viewer", address: "127.0.0.1" } as const;
    const door = createServer((socket) => api.server.accept(socket, () => client));
    onTestFinished(() => void door.close());
    await once(door.listen(0, "127.0.0.1"), "listening");
    await using browser = await launchChromium();
    const page = await browser.newPage({ viewport: DESKTOP });
    await page.route(/\/dashboard(\/|$)/, (route) => {
      const name = basename(route.request().url());
      return route.fulfill({ path: join(BUILT, name === "dashboard" ? "index.html" : name) });
    });
    await page.goto(`http://127.0.0.1:${(door.address() as AddressInfo).port}/dashboard`);
    const table = page.getByRole("group", { name: "verdicts" });
    expect((await table.innerText()).replace(/\s+/g, " ")).toContain(
      "blog stays down without b1 Not in a stack returns after about 7 s without a1 shop survives",
    );
    await table.locator("summary").first().click();
    expect(await table.innerText()).toContain("skep add postgres");
    await reviewPage(page, "verdicts");

    await table.getByRole("link", { name: "blog" }).click();
    expect(await page.innerText(".verdicts .card")).toContain(
      "blog_web unchecked without a1, a2, b1",
    );
    await reviewPage(page, "stack-verdict");
  });
});
