/** The dashboard's stacks, ports, volumes, images, commits, releases and manual in Chromium. */
import { join } from "node:path";

import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";

import { BUNDLE } from "../../../deploy/lab/built-programs.js";
import { COMMIT_LABEL } from "../../../shared/model/commit-label.js";
import { docsCommand } from "../../../shared/model/docs-command.js";
import { STACK_LABEL } from "../../../shared/model/stack.js";
import { chromiumObstacle, launchChromium } from "../../browser/chromium.js";
import { DESKTOP, reviewPage } from "../../browser/review-page.js";
import { eventuallyPasses, WAIT_TIMEOUT_MS } from "../../e2e/eventually.js";
import { SkepdProcess } from "../../e2e/skepd-process.js";
import { ProjectFolder } from "../../project-folder.js";
import { pushSample, sampleImage } from "../../samples/images.js";
import { closedAddress } from "../../setup/closed-address.js";
import { commandLine, type CommandResult, type RunningCommand } from "../../setup/command-line.js";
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
  let apiAddress: string;
  let project: ProjectFolder;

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
    project = new ProjectFolder({});
    apiAddress = `tcp://${await closedAddress()}`;
    manager = await SkepdProcess.init({ engine: "process", flags: ["--api", apiAddress] });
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
    project[Symbol.dispose]();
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
    const warning = `the routers run an old Caddy (${docsCommand("route-details headers-with-underscores")})`;
    const json = { Routes, Warnings: [warning] };
    await page.route("**/skep/v1/routes", (route) => route.fulfill({ json }));
    await page.goto(`${url}#/`);
    await see("Warning: the routers run an old Caddy");
    expect(await page.getByRole("link", { name: "skep docs route-details" }).count()).toBe(1);
    await see(
      "https://shop.test shop_web 2 - - - - acme ready https://*.other.test agent 2 - - - - acme failing no DNS",
    );
    await reviewPage(page, "routes");
    await page.getByRole("group", { name: "routes" }).getByText("shop_web").click();
    await see(
      /^shop_web .* https:..shop.test shop_web 2 - - - - acme ready Requests, .* last minute. Tasks/,
    );
    await page.getByRole("link", { name: "shop", exact: true }).click();
    await see(/^shop Routes .* https:..shop.test .* Releases No releases. Services /);
    expect(await text()).not.toContain("other.test");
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

  test("the manual has working links, pictures and a search, and a remedy leads to its section", async () => {
    // A manager of 0.5.0 names the former page.
    const Remedy = "use a floating IP address (`skep docs floating-address`)";
    const finding = { Subject: "web", Loss: "host1", Verdict: "unchecked", Reason: "DNS", Remedy };
    const stack = { Name: "blog", Verdict: "unchecked", Losses: ["host1"], Findings: [finding] };
    const json = { At: new Date().toISOString(), Stacks: [{ ...stack, MoreFindings: 0 }] };
    await page.route("**/skep/v1/drill/stacks", (route) => route.fulfill({ json }));
    await create("blog_web", "blog");
    await page.goto(`${url}#/stacks/blog`);
    await page.getByRole("link", { name: "skep docs floating-address" }).click();
    const heading = page.getByRole("heading", { name: "Use a floating IP address" });
    await eventuallyPasses(async () => expect((await heading.boundingBox())?.y).toBeCloseTo(0, -1));

    await page.getByRole("link", { name: "Manual", exact: true }).click();
    await page.getByRole("link", { name: "Watch the dashboard" }).click();
    await see(/^Monitoring: the dashboard/);
    expect(await page.evaluate("document.images[0].decode().then(() => 'shown')")).toBe("shown");
    await reviewPage(page, "manual");
    await page.getByRole("searchbox", { name: "Search" }).fill("how do I change a password?");
    await page.getByRole("link", { name: "Search the manual" }).click();
    await see(/^The manual about .* Store passwords as secrets/);
    await reviewPage(page, "manual-search");
    await page.goto(`${url}#/docs/ec2-details`);
    await page.getByRole("link", { name: "This user-data" }).click();
    await see("#cloud-config");
  });

  const click = (name: string) => page.getByRole("button", { name, exact: true }).last().click();
  const versionOfWeb = () =>
    service("inspect", "--format={{.Spec.TaskTemplate.ContainerSpec.Env}}", "myshop_web");

  function deploy(version: number, migration = "true"): Promise<CommandResult> {
    const common = { image: "busybox", network_mode: "none", stop_signal: "SIGKILL" };
    const migrate = { ...common, command: ["sh", "-c", migration], restart: "no" };
    const web = {
      ...common,
      command: "sleep 999",
      environment: { VERSION: `v${version}`, PASSWORD: `sesame${version}` },
      depends_on: { migrate: { condition: "service_completed_successfully" } },
      deploy: { update_config: { monitor: "1ms" } },
    };
    project.write("compose.yaml", JSON.stringify({ services: { migrate, web } }));
    return manager.skep.run(["deploy", "--resolve-image=never", "-c", project.composeFile]);
  }

  /** Opens the stack's page with a client certificate that is named after its role. */
  async function openStackAs(role: string): Promise<void> {
    const folder = join(project.path, role);
    await manager.skep.output(["client-cert", role, "--role", role, "-o", folder]);
    const env = { ...process.env, SKEP_HOST: apiAddress, SKEP_CERT_PATH: folder };
    const skep = commandLine([process.execPath, join(BUNDLE, "cli", "main.js")], env);
    const proxy = skep.start(["dashboard", "--no-open"]);
    onTestFinished(() => proxy.kill("SIGINT"));
    const [address] = await proxy.waitForOutput(/http:\S+dashboard/);
    await page.goto(`${address}#/stacks/myshop`);
  }

  test("a stack lists its releases, and a failed one has its cause and last lines", async () => {
    await page.goto(`${url}#/stacks/myshop`);
    await see("Not found: myshop");
    for (const version of [1, 2]) expect(await deploy(version)).toMatchObject({ code: 0 });
    await see(/Deployment succeeded .* 2 watched web \S+ local .* 1 succeeded \+migrate, \+web/);
    await see("Watch running");
    await reviewPage(page, "watch");
    expect(await deploy(3, "echo no such table; exit 3")).toMatchObject({ code: 1 });
    await see(
      /automatic rollback to 2; migration stays .* 3 failed .*migrate.* Release 4 has undone it/,
    );
    await page.locator("summary", { hasText: "Last lines" }).click();
    await see(/undone it. Last lines .*no such table/);
    await reviewPage(page, "releases");
  });

  test("an operator rolls back after seeing the plan, and again sees one that has changed", async () => {
    await openStackAs("operator");
    await click("Roll back");
    await see("The stack already equals this release");
    await click("Cancel");
    await click("Restore");
    await see(/myshop returns to release 1 .* update service myshop_web .*PASSWORD/);
    expect(await text()).not.toContain("sesame");
    await service("update", "--detach", "--no-resolve-image", "--env-add=DEBUG=1", "myshop_web");
    await click("Apply");
    await see(/This is the new plan.*DEBUG/);
    await reviewPage(page, "rollback-plan");
    expect(await versionOfWeb()).toContain("v2");
    await click("Apply");
    await see(
      /Rollback succeeded .* succeeded rollback to 1; migration stays \(migrate\) \S+ operator /,
    );
    expect(await versionOfWeb()).toContain("v1");
    expect(await text()).not.toContain("+web");
    await click("Show all 6 releases");
    await see("+web");
  });

  test("a viewer follows a deployment, and only another role can stop it", async () => {
    const actions = page.getByRole("button", { name: /^(Roll back|Restore|Stop)$/ });
    await openStackAs("viewer");
    await see("rollback to 1");
    expect(await actions.count()).toBe(0);
    const deployment = deploy(4, "sleep 999");
    await see(/Deployment running .* web waits for migrate.* 7 running/);
    expect(await actions.count()).toBe(0);

    await page.goto(`${url}#/stacks/myshop`);
    await see(/Deployment running .* 7 running/);
    expect(new Set(await actions.allInnerTexts())).toEqual(new Set(["Stop"]));
    await reviewPage(page, "deployment");
    await page.getByRole("region", { name: "Deployment" }).getByRole("button").click();
    await click("Stop the deployment");
    await see(/Deployment cancelled .* 7 interrupted/);
    expect(await deployment).toMatchObject({ code: 1 });
    expect(await versionOfWeb()).toContain("v1");
  });
});
