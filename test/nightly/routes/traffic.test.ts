// What users see of the requests to real routers. Each test goes on from the one before.
import { beforeAll, expect, onTestFinished, test } from "vitest";

import { chromiumObstacle, launchChromium } from "../../browser/chromium.js";
import { reviewPage } from "../../browser/review-page.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { ADDRESS_OF, HOSTS } from "../../e2e/cluster/test-cluster.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { RouteClient } from "../../routes/requests.js";
import { createApp } from "../../routes/routed-app.js";
import { CADDY, importRouterImage } from "../../routes/router-image.js";
import { callApi } from "../../setup/api-client.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { patienceMs } from "../../setup/patience.js";
import { describeIf, describeWithLab } from "../../setup/requirements.js";

const LONG = { timeout: 10 * 60_000 };

describeIf("the traffic of routes", condaObstacle(CADDY) ?? chromiumObstacle(), () => {
  describeWithLab("on three managers", () => {
    const cluster = useOwnLab({ hosts: 3, managers: 3 });
    const client = new RouteClient(cluster);
    const skep = (...words: string[]) => cluster.skepOn("host1").output(words);
    const metrics = async () =>
      (await callApi(cluster.lab.host("host2").skepSocket, { path: "/metrics" })).text;

    beforeAll(async () => {
      await cluster.relaxFailureDetection();
      for (const host of HOSTS) await importRouterImage(cluster.lab.host(host).dockerSocket);
      await skep(...createApp("web", ["--route=shop.test:3000", "--route=shop.test/api:3000"]));
      await client.trust();
    }, LONG.timeout);

    test("is in each host's metrics, and added up on the dashboard", LONG, async () => {
      const dashboard = cluster.skepOn("host3").start(["dashboard", "--no-open"]);
      onTestFinished(() => dashboard.kill("SIGINT"));
      const [url] = await dashboard.waitForOutput(/http:\S+dashboard/);
      await using browser = await launchChromium();
      const page = await browser.newPage();
      await page.goto(url);
      for (const host of HOSTS)
        await client.all("https://shop.test/?[1-30]", { to: ADDRESS_OF[host] });
      await client.all("https://shop.test/drop?[1-10]");
      await eventuallyPasses(async () =>
        expect(await page.getByRole("group", { name: "routes" }).innerText()).toMatch(
          /[\d.]+\/s\s+10 \(10%\)\s+[\d.]+ms\s+[\d.]+ms/,
        ),
      );
      await reviewPage(page, "traffic");
      expect((await metrics()).split("\n")).toEqual(
        expect.arrayContaining([
          'skep_route_requests_total{route="shop.test"} 40',
          'skep_route_requests_total{route="shop.test/api"} 0',
          'skep_route_errors_total{route="shop.test"} 10',
          'skep_route_request_duration_seconds_bucket{route="shop.test",le="+Inf"} 40',
        ]),
      );
    });

    test("is in the router's log once that is switched on", LONG, async () => {
      await client.get("https://shop.test/api/before");
      await skep("router", "update", "--access-log=on");
      await eventuallyPasses(async () => {
        await client.get("https://shop.test/api/after?token=sesame");
        const { stderr } = await cluster.skepOn("host1").run(["service", "logs", "skep-router"]);
        expect(stderr).toContain('"path":"/api/after"');
        expect(stderr).not.toMatch(/sesame|api\/before/);
      });
      expect(await metrics()).toContain('skep_route_requests_total{route="shop.test"} 40');
    });

    test("shows a failure once, and the recovery under the next leader", LONG, async () => {
      const leader = await cluster.leaderAmong(HOSTS);
      const others = HOSTS.filter((host) => host !== leader);
      const format = "--format={{.Action}} {{.Actor.Attributes.name}}";
      const eventsAfter = async (path: string): Promise<string> => {
        await client.get(`https://shop.test${path}`, { to: ADDRESS_OF[others[0]!] });
        return await cluster
          .skepOn(others[0]!)
          .output(["events", "--since=1h", "--until=0s", "--filter=type=route", format]);
      };
      const slowly = { interval: 1_000, timeout: patienceMs(90_000) };
      await expect.poll(() => eventsAfter("/drop"), slowly).toBe("failed shop.test");
      await cluster.lab.kill(leader, "skepd");
      await cluster.leaderAmong(others);
      await cluster.lab.start(leader, "skepd");
      await expect
        .poll(() => eventsAfter("/"), slowly)
        .toBe("failed shop.test\nrecovered shop.test");
    });
  });
});
