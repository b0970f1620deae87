// Every view and action of the dashboard in Chromium, through `skep dashboard`, on three hosts.
import type { Browser, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";

import { IMAGE } from "../../../deploy/provision/image.mjs";
import { chromiumObstacle, launchChromium } from "../../browser/chromium.js";
import { DESKTOP, reviewPage, storePicture } from "../../browser/review-page.js";
import { useFaultsLab } from "../../e2e/cluster/labs.js";
import { eventuallyPasses, WAIT_TIMEOUT_MS } from "../../e2e/eventually.js";
import type { CommandLine, RunningCommand } from "../../setup/command-line.js";
import { describeIf, describeWithLab } from "../../setup/requirements.js";

const MARKUP = "<img src=x onerror=alert(1)>";
const PROGRAM = ["sh", "-c", `echo '${MARKUP}'; while echo "tick $((++n))"; do sleep 1; done`];
const CREATE = ["service", "create", "--detach", "--no-resolve-image", "--stop-signal", "SIGKILL"];
const QUICK = ["--update-monitor=100ms", "--rollback-monitor=100ms"];
/** A problem opens and closes half a minute after its condition. */
const DAMPED = { timeout: 30_000 + WAIT_TIMEOUT_MS };
const LONG = { timeout: 3 * DAMPED.timeout };

describeIf("in Chromium", chromiumObstacle(), () =>
  describeWithLab("the dashboard", () => {
    const cluster = useFaultsLab({ managers: 1 });
    const problems: string[] = [];
    let docker: CommandLine;
    let dashboard: RunningCommand;
    let browser: Browser;
    let page: Page;
    let url: string;

    beforeAll(async () => {
      docker = cluster.dockerOn("host1");
      await docker.run(["secret", "create", "password", "-"], "sesame");
      await docker.run(["config", "create", "settings", "-"], "a=1");
      await docker.output([
        ...CREATE,
        "--name=web",
        "--replicas=2",
        "--secret=password",
        ...QUICK,
        IMAGE,
        ...PROGRAM,
      ]);
      await docker.output([...CREATE, "--name=monitor", "--mode=global", IMAGE, "sleep", "9999"]);
      await docker.output([...CREATE, "--name=cache", "--reserve-memory=9000G", IMAGE]);
      await cluster.converged({ waiting: ["cache"] });
      dashboard = cluster.skepOn("host1").start(["dashboard", "--no-open"]);
      [url] = await dashboard.waitForOutput(/http:\S+dashboard/);
      browser = await launchChromium();
      page = await browser.newPage({ viewport: DESKTOP });
      page.setDefaultTimeout(WAIT_TIMEOUT_MS);
      page.on("pageerror", ({ message }) => problems.push(message));
      page.on(
        "console",
        (line) => line.text().includes("Security Policy") && problems.push(line.text()),
      );
      page.on(
        "request",
        (request) =>
          !request.url().startsWith(new URL(".", url).href) && problems.push(request.url()),
      );
    });

    afterEach(() => expect(problems.splice(0)).toEqual([]));

    afterAll(async () => {
      dashboard.kill("SIGINT");
      await browser.close();
    });

    const open = (route: string) => page.goto(`${url}#/${route}`);
    const click = (name: string) => page.getByRole("button", { name, exact: true }).last().click();
    const see = (pattern: RegExp, within = "main") =>
      eventuallyPasses(async () =>
        expect((await page.innerText(within)).replace(/\s+/g, " ")).toMatch(pattern),
      );
    const inspect = (field: string) =>
      docker.output(["service", "inspect", "--format", `{{.Spec.${field}}}`, "web"]);

    async function apply(plan: RegExp): Promise<void> {
      await see(plan, "dialog");
      await click("Apply");
      await page.locator("dialog").waitFor({ state: "detached" });
    }

    test("only the printed address opens it, and only on a manager", async () => {
      for (const path of ["/dashboard", "/nodes", `/${"0".repeat(32)}/nodes`])
        expect((await fetch(new URL(path, url))).status).toBe(403);
      expect((await fetch(`${url}/..%2fpackage.json`)).status).toBe(404);
      const onWorker = await cluster.skepOn("host2").run(["dashboard"]);
      expect(onWorker).toMatchObject({
        code: 1,
        stderr: expect.stringContaining("not a swarm manager"),
      });
    });

    test("shows nodes, tasks, usage, and what a pending task lacks", async () => {
      await open("");
      await see(
        /host1 leader ready Disk \d+% of .* Memory \d+% of .*monitor.host1.*Waiting for a node cache.1.*Nodes ready 3\/3.*Tasks running 5\/6 CPU \d\S+ cores/,
      );
      await open("services/cache");
      await see(/host2 lacks [\d.,]+ [GT]iB of memory/);
      await reviewPage(page, "pending");
      await page.getByRole("link", { name: "cache.1" }).click();
      await see(/Revision 1 of cache.*host2 lacks/);
      await reviewPage(page, "task");
    });

    test("shows the spans of an archive, and a restored copy", async ({ onTestFinished }) => {
      const Spans = [
        { From: "2026-03-01T10:00:00Z", To: "2026-03-02T10:00:00Z" },
        { From: "2026-03-03T10:00:00Z" },
      ];
      const RestoredCopy = { ServiceName: "db-restored", Source: "the archive", IsRunning: true };
      const status = { Name: "rows@replicated", HasPolicy: true, Problems: [], History: [] };
      const Volumes = [{ ...status, Archive: { Spans }, RestoredCopy }];
      // A real archive needs a database, which has its own tests.
      await page.route("**/skep/v1/backups", (route) =>
        route.fulfill({ json: { Repository: "/backups", Volumes } }),
      );
      onTestFinished(() => page.unrouteAll());
      await open("");
      await see(
        /any time from .* to .*any time from .* to its last archived commit\. .* db-restored has the archive/,
      );
      await reviewPage(page, "archive");
    });

    test("keys reach the sections and the search", async () => {
      await page.keyboard.press("2");
      await see(/web healthy 2\/2/);
      await reviewPage(page, "services");
      await page.keyboard.press("5");
      await see(/password web .*settings unused/);
      await reviewPage(page, "secrets");
      await page.keyboard.type("/host2");
      await see(/No services.*Address host2 ready worker \S+ Tasks.*monitor.host2/);
      await reviewPage(page, "search");
      await page.keyboard.press("Enter");
      await see(/^host2 ready/);
      await reviewPage(page, "node");
    });

    test("scales after showing the plan, unless the service has changed since", async () => {
      await open("services/web");
      for (const isOutdated of [true, false]) {
        await click("Scale");
        await page.getByLabel("Replicas").fill("3");
        await page.keyboard.press("Enter");
        await see(/web.3 create/, "dialog");
        if (!isOutdated) break;
        await docker.output(["service", "update", "--detach", "--label-add=a=b", "web"]);
        await click("Apply");
        await see(/out of sequence/, "dialog");
        await click("Cancel");
      }
      await reviewPage(page, "plan");
      expect(await inspect("Mode.Replicated.Replicas")).toBe("2");
      await apply(/1 created, 0 stopped, 2 kept/);
      await see(/Running 3\/3/);
    });

    test("updates, rolls back, restores a revision and restarts", async () => {
      await open("services/web/update");
      await click("Update");
      await page.getByLabel("Environment").fill(`GREETING=${MARKUP}`);
      await reviewPage(page, "form");
      await click("Show the plan");
      await apply(/3 created, 3 stopped/);
      await see(/update completed/);
      expect(await page.getByRole("img", { name: /created/ }).count()).toBe(6);
      await reviewPage(page, "waterfall");
      await open("services/web/revisions");
      await see(/Revision 2 current.*\+ environment.GREETING(?!:)/);
      await click("Show values");
      await see(/Revision 2 current.*\+ environment.GREETING: <img/);
      await reviewPage(page, "revisions");
      await click("Restore");
      await apply(/3 created/);
      await see(/web healthy.*restores revision 1/);
      await click("Roll back");
      await apply(/3 created/);
      expect(await inspect("TaskTemplate.ContainerSpec.Env")).toContain("GREETING");
      await click("Restart");
      await apply(/created/);
      expect(await inspect("TaskTemplate.ForceUpdate")).toBe("1");
      await open("services/web/update");
      await see(/update completed/);
    });

    test("merges live logs, as text", async () => {
      await open("services/web/logs");
      for (const slot of [1, 2, 3]) await see(new RegExp(`web.${slot} <img src=x`));
      const lines = page.locator(".log > div");
      await lines.nth((await lines.count()) + 3).waitFor();
      await page.getByLabel("Filter lines").fill("web.2 tick");
      await see(/^([^w]+web.2 tick \d+)+$/, ".log");
      await reviewPage(page, "logs");
    });

    test("says how a task has failed, as `service explain` does", async () => {
      const program = ["sh", "-c", `echo '${MARKUP} is missing' >&2; exit 139`];
      await docker.output([...CREATE, "--name=broken", "--restart-delay=1h", IMAGE, ...program]);
      await open("services/broken");
      const failure =
        /broken\.1 failed on host\d: exit code 139 \(SIGSEGV\)[\s|]+<img .* is missing/;
      await see(failure);
      await reviewPage(page, "failure");
      expect(await cluster.skepOn("host1").output(["service", "explain", "broken"])).toMatch(
        failure,
      );
      await docker.output(["service", "rm", "broken"]);
    });

    test("shows the output of a health check that a starting task fails", async () => {
      const check = [
        "--health-cmd=echo no database; false",
        "--health-interval=1s",
        "--health-start-period=1h",
      ];
      await docker.output([...CREATE, "--name=waiting", ...check, IMAGE, "sleep", "1000"]);
      await open("services/waiting");
      await see(/waiting\.1 is not healthy yet: no database/);
      await docker.output(["service", "rm", "waiting"]);
    });

    test.each(["host1", "host2"])("opens a shell in a task on %s", async (host) => {
      await open("");
      await page.getByRole("link", { name: `monitor.${host}` }).click();
      await page.getByRole("link", { name: "Shell" }).click();
      await click("Start a shell");
      await see(/\/ #/, ".xterm-rows");
      await page.keyboard.type("until stty size | grep 1..; do sleep 1; done\n");
      await see(/ \d\d 1\d\d \/ #/, ".xterm-rows");
      if (host === "host2") await reviewPage(page, "shell");
      await page.keyboard.press("Control+d");
      await see(/connection has ended/, ".xterm-rows");
      await page.keyboard.press("Shift+Escape");
      expect(await page.innerText(":focus")).toBe("Start a shell");
    });

    test("follows the loss of a host", LONG, async () => {
      await open("");
      await cluster.lose("host3");
      await see(/Host host3 is down.*host3 worker down.*Nodes ready 2\/3.*Tasks running 5\/6/);
      await page.getByRole("article").getByText("Host host3 is down").waitFor(DAMPED);
      await see(/If another host is lost host3 is down already.*Not in a stack not ready even now/);
      expect((await cluster.skepOn("host1").run(["status"])).stdout).toMatch(
        /Host host3 is down[^]*host2 +worker +ready +\d+% of .* \d+% of .*\nhost3 +worker +down/,
      );
      await reviewPage(page, "map");
      await click("Dark");
      expect(await page.evaluate("getComputedStyle(document.body).colorScheme")).toBe("dark");
      await storePicture(page, "map-dark");
      await page.evaluate("localStorage.clear()");
      await open("events");
      await page.reload();
      await see(/node update host3 [^/]*state.new: down/);
      await reviewPage(page, "events");
    });

    test("silences a problem, and has it in the history once it has closed", LONG, async () => {
      await open("");
      const problem = page.getByRole("article").filter({ hasText: "Host host3 is down" });
      await problem.getByRole("button", { name: "Silence" }).click();
      await page.getByLabel("Duration").selectOption("7 days");
      await reviewPage(page, "silence");
      await page.getByRole("dialog").getByRole("button", { name: "Silence" }).click();
      await see(/apart from 1 silenced.*silenced until/);
      await click("Unsilence");
      await page.getByRole("dialog").getByRole("button", { name: "Unsilence" }).click();
      await problem.getByRole("button", { name: "Silence", exact: true }).waitFor();

      await cluster.lab.mend("host3");
      await page.getByRole("link", { name: "History" }).click();
      await page.getByRole("cell").getByText("Host host3 is down").click(DAMPED);
      await reviewPage(page, "problem-history");
    });

    test("drains, activates, promotes and demotes a node", async () => {
      await open("nodes/host2");
      await click("Drain");
      await apply(/tasks move/);
      await see(/^host2 drain/);
      await click("Activate");
      await apply(/gets tasks again/);
      await click("Promote");
      await apply(/becomes a manager/);
      await open("managers");
      await see(/host1 leader reachable.*host2 follower reachable/);
      await reviewPage(page, "managers");
      await open("nodes/host2");
      await click("Demote");
      await apply(/becomes a worker/);
      await see(/^host2 ready.*Role worker/);
    });

    test("says when its manager is away, and goes on when it is back", async () => {
      await open("services");
      await cluster.lab.kill("host1", "skepd");
      await see(/No connection to the manager.*web/);
      await open("");
      await see(/The state of the cluster is unknown/);
      await open("services");
      await cluster.lab.start("host1", "skepd");
      await see(/^Services/);
      await open("services/nothing");
      await see(/Not found: nothing/);
    });
  }),
);
