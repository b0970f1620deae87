/** The dashboard's stacks, ports, volumes, images, commits and manual in Chromium. No task is started. */
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";

import { COMMIT_LABEL } from "../../../shared/model/commit-label.js";
import { docsCommand } from "../../../shared/model/docs-command.js";
import { STACK_LABEL } from "../../../shared/model/stack.js";
import { chromiumObstacle, launchChromium } from "../../browser/chromium.js";
import { DESKTOP, reviewPage } from "../../browser/review-page.js";
import { eventuallyPasses, WAIT_TIMEOUT_MS } from "../../e2e/eventually.js";
import { SkepdProcess } from "../../e2e/skepd-process.js";
import { pushSample, sampleImage } from "../../samples/images.js";
import type { RunningCommand } from "../../setup/command-line.js";
import { describeIf } from "../../setup/requirements.js";

/** Without random content, because its digest must not match the searches. */
const SAMPLE = sampleImage(0);
const IMAGE = `skep.internal/shop-web:latest@${SAMPLE.digest}`;
const [FIRST, SECOND] = ["1a2b3c4d".repeat(5), `${"9f8e7d6c".repeat(5)}-dirty`];
/** With three services each, they need a second page. */
const STACKS = 17;
const WEB = [
  ...["--name=shop_web", "--replicas=0", `--label=${STACK_LABEL}=shop`],
  ...["--publish=8000-8009:8000-8009", "--publish=80", "--publish=5432:5432"],
  ...["--publish=target=53,protocol=udp,mode=host", "--label=skep.publish.address=127.0.0.1:5432"],
  "--mount=source=shop_uploads,target=/uploads",
  "--mount=type=bind,source=/etc/ssl,target=/ssl,readonly",
  "--mount=type=tmpfs,target=/tmp",
  `--container-label=${COMMIT_LABEL}=${FIRST}`,
];

describeIf("the dashboard's stacks", chromiumObstacle(), () => {
  let manager: SkepdProcess;
  let dashboard: RunningCommand;
  let browser: Browser;
  let page: Page;
  let url: string;

  const service = (...args: string[]) => manager.skep.output(["service", ...args]);
  const create = (Name: string, stack?: string) =>
    manager.request("/services/create", {
      Name,
      Labels: stack === undefined ? {} : { [STACK_LABEL]: stack },
      Mode: { Replicated: { Replicas: 0 } },
      TaskTemplate: { ContainerSpec: { Image: "nginx:alpine" } },
    });
  const text = async (): Promise<string> => (await page.innerText("main")).replace(/\s+/g, " ");
  const see = (part: string | RegExp) =>
    eventuallyPasses(async () => expect(await text()).toMatch(part));
  const headings = () => page.locator("tbody th").allInnerTexts();

  beforeAll(async () => {
    manager = await SkepdProcess.init({ engine: "process" });
    await pushSample(manager.socketPath, "shop-web:latest", SAMPLE);
    await create("agent");
    dashboard = manager.skep.start(["dashboard", "--no-open"]);
    [url] = await dashboard.waitForOutput(/http:\S+dashboard/);
    browser = await launchChromium();
    page = await browser.newPage({ viewport: DESKTOP });
    page.setDefaultTimeout(WAIT_TIMEOUT_MS);
  });

  afterAll(async () => {
    dashboard.kill("SIGINT");
    await browser.close();
    await manager[Symbol.asyncDispose]();
  });

  test("services are grouped as soon as there is a stack, and those outside come last", async () => {
    await page.goto(`${url}#/services`);
    await see("agent");
    expect(await headings()).toEqual([]);
    await service("create", "--detach", "--no-resolve-image", ...WEB, IMAGE);
    await create("database", "shop");
    await see(/Stack shop database .* shop_web .* Not in a stack agent /);
    await see(
      "skep.internal/shop-web:latest 1a2b3c4 127.0.0.1:5432->5432/tcp *:8000-8009->8000-8009/tcp and 2 more shop_uploads /etc/ssl Not",
    );
    await reviewPage(page, "stacks");
  });

  test("a service has the details, and its revisions have their commits", async () => {
    await page.getByRole("link", { name: "shop_web" }).click();
    await see(`Stack shop Image ${IMAGE} Commit ${FIRST} Ports 127.0.0.1:5432`);
    await see(
      "*:30000->80/tcp *:auto->53/udp (host) Volumes shop_uploads at /uploads /etc/ssl at /ssl, read-only Tasks",
    );
    const commit = `--container-label-add=${COMMIT_LABEL}=${SECOND}`;
    await service("update", "--detach", "--no-resolve-image", commit, "shop_web");
    await page.getByRole("link", { name: "Revisions" }).click();
    await see(/Revision 2 9f8e7d6-dirty current .* Revision 1 1a2b3c4 /);
    await see(`Commit ${SECOND}`);
    await reviewPage(page, "commits");
    await page.getByRole("link", { name: "shop", exact: true }).click();
    await see(/^shop .* database .* shop_web /);
    expect(await text()).not.toContain("agent");
  });

  test("the search finds stacks, ports, volumes and commits", async () => {
    for (const [query, found] of Object.entries({
      shop: ["database", "shop_web"],
      "5432": ["shop_web"],
      agent: ["agent"],
      uploads: ["shop_web"],
      "9f8": [],
      "9f8e7d6": ["shop_web"],
    })) {
      await page.getByLabel("Search").fill(query);
      const links = page.getByRole("group", { name: "services" }).locator("td a");
      await eventuallyPasses(async () => expect(await links.allInnerTexts(), query).toEqual(found));
    }
  });

  test("an image that is changed by hand has no commit", async () => {
    await page.goto(`${url}#/services/shop_web`);
    await page.getByRole("button", { name: "Update" }).click();
    await page.getByLabel("Image").fill("registry.example.com/a-team/a-rather-long-name:2026.12.1");
    await page.getByRole("button", { name: "Show the plan" }).click();
    await page.getByRole("button", { name: "Apply" }).click();
    await see("long-name:2026.12.1 Ports");
  });

  test("a service has its own routes, and the map has all", async () => {
    const { ID } = await manager.request<{ ID: string }>("/services/shop_web");
    const common = { Target: ":80", Tasks: ["a", "b"], Certificate: { Source: "acme" } };
    const Routes = [
      { URL: "https://shop.test", ServiceID: ID, ServiceName: "shop_web", State: "ready" },
      { URL: "https://*.other.test", ServiceID: "other", ServiceName: "agent", State: "failing" },
    ].map((route) => ({
      ...common,
      ...route,
      Problems: route.State === "ready" ? [] : ["no DNS"],
    }));
    const warning = `the routers run an old Caddy (${docsCommand("routes headers-with-underscores")})`;
    const json = { Routes, Warnings: [warning] };
    await page.route("**/skep/v1/routes", (route) => route.fulfill({ json }));
    await page.goto(`${url}#/`);
    await see("Warning: the routers run an old Caddy");
    expect(await page.getByRole("link", { name: "skep docs routes" }).count()).toBe(1);
    await see(
      "https://shop.test shop_web 2 - - - - acme ready https://*.other.test agent 2 - - - - acme failing no DNS",
    );
    await reviewPage(page, "routes");
    await page.getByRole("group", { name: "routes" }).getByText("shop_web").click();
    await see(
      /^shop_web .* https:..shop.test shop_web 2 - - - - acme ready Requests, .* last minute. Tasks/,
    );
  });

  test("many stacks are in natural order, and one that continues on the next page keeps its heading", async () => {
    const stacks = Array.from({ length: STACKS }, (_, index) => `app${index + 1}`);
    await Promise.all(
      stacks.flatMap((stack) =>
        ["db", "web", "worker"].map((one) => create(`${stack}_${one}`, stack)),
      ),
    );
    await page.goto(`${url}#/services`);
    await see("1–50 of 54");
    expect(await headings()).toEqual(stacks.map((stack) => `Stack ${stack}`));
    await page.getByRole("button", { name: "Next" }).click();
    await see("51–54 of 54");
    expect(await headings()).toEqual(["Stack app17", "Stack shop", "Not in a stack"]);
    await reviewPage(page, "many-stacks");
  });

  test("the manual has working links and pictures, and a remedy leads to its section", async () => {
    const Remedy = `use a floating address (${docsCommand("routes when-a-host-is-lost")})`;
    const finding = { Subject: "web", Loss: "host1", Verdict: "unchecked", Reason: "DNS", Remedy };
    const stack = { Name: "blog", Verdict: "unchecked", Losses: ["host1"], Findings: [finding] };
    const json = { At: new Date().toISOString(), Stacks: [{ ...stack, MoreFindings: 0 }] };
    await page.route("**/skep/v1/drill/stacks", (route) => route.fulfill({ json }));
    await create("blog_web", "blog");
    await page.goto(`${url}#/stacks/blog`);
    await page.getByRole("link", { name: "skep docs routes" }).click();
    const heading = page.getByRole("heading", { name: "When a host is lost" });
    await eventuallyPasses(async () => expect((await heading.boundingBox())?.y).toBeCloseTo(0, -1));

    await page.getByRole("link", { name: "Manual", exact: true }).click();
    await page.getByRole("link", { name: "the dashboard" }).first().click();
    await see(/^Watch a cluster in the dashboard/);
    expect(await page.evaluate("document.images[0].decode().then(() => 'shown')")).toBe("shown");
    await reviewPage(page, "manual");
    await page.goto(`${url}#/docs/aws`);
    await page.getByRole("link", { name: "This user-data" }).click();
    await see("#cloud-config");
  });
});
