// `skep drill --live` on three managers with a route. Each test goes on from the one before.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { storeContext } from "../../../cli/daemon/contexts.js";
import type { Node } from "../../../shared/docker-api/node-spec.js";
import { chromiumObstacle, launchChromium } from "../../browser/chromium.js";
import { reviewPage } from "../../browser/review-page.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { ADDRESS_OF, type Host, HOSTS } from "../../e2e/cluster/test-cluster.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { createApp } from "../../routes/routed-app.js";
import { CADDY, importRouterImage } from "../../routes/router-image.js";
import { commandLine } from "../../setup/command-line.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { describeIf, describeWithLab } from "../../setup/requirements.js";

const LONG = { timeout: 5 * 60_000 };
/** Accepts connections on these ports of a host, in place of sshd and other programs. */
const LISTEN = `${process.execPath} -e 'for (const port of [22, 2222, 3333]) net.createServer((s) => s.on("error", () => {}).end("hello")).listen(port)' >/dev/null 2>&1 &`;
const WITH_PID = 'echo "pid $$"; exec "$@"';

describeIf("a live drill", condaObstacle(CADDY), () => {
  describeWithLab("on hosts with mixed engines", () => {
    const cluster = useOwnLab({ hosts: 3, managers: 3, engine: "mixed" });
    const folder = `${cluster.dir}-user`;
    const report = () => join(folder, "report.html");
    const sh = (host: Host, script: string) => cluster.run(host, ["sh", "-ec", script]);
    /** The command runs on this host, and talks to its manager. */
    const drillOn = (host: Host, through: readonly [string, ...string[]] = ["env"]) =>
      commandLine(
        cluster.lab.commandFor(host, [...through, "skep", "drill", `--report=${report()}`]),
        { ...process.env, ...cluster.lab.environment() },
      );
    const others = (host: Host) => HOSTS.filter((one) => one !== host) as [Host, Host];
    const answer = (from: Host, to: Host, port: number) =>
      sh(from, `timeout 1 bash -c 'cat </dev/tcp/${ADDRESS_OF[to]}/${port}' || echo silence`);
    const stateOf = async (host: Host) => (await cluster.get<Node>(`/nodes/${host}`)).Status.State;
    const untilAllowed = (from: Host, host: Host) =>
      eventuallyPasses(async () => {
        const { stderr } = await drillOn(from).run(["--live", host]);
        expect(stderr).toContain("a live drill needs --yes");
      });

    afterAll(() => rmSync(folder, { recursive: true, force: true }));

    beforeAll(async () => {
      mkdirSync(folder);
      const names = HOSTS.map((host) => `${ADDRESS_OF[host]} shop.test\\n`).join("");
      for (const host of HOSTS) {
        await importRouterImage(cluster.lab.host(host).dockerSocket);
        await sh(host, `printf '${names}' >>/etc/hosts; ${LISTEN}`);
      }
      const skep = cluster.skepOn("host1");
      await skep.output(["network", "create", "--driver=overlay", "shop"]);
      await skep.output(
        createApp("web", ["--network=shop", "--replicas=3", "--route=shop.test:3000"]),
      );
      await cluster.converged();
    }, LONG.timeout);

    test.each([
      ["host1", [], "this command runs on host1"],
      ["host2", ["--duration=1h"], "a drill must last from 5 seconds to 10 minutes"],
      ["host2", ["--keep-port=2377"], "port 2377, so it cannot stay open"],
      ["host2", ["--url=http://host2:9"], "http://host2:9 fails before the drill"],
      ["host2", ["--report=/missing/report.html"], "cannot write the report: ENOENT"],
    ])("the drill of %s with %j is refused", async (host, flags, message) => {
      expect(await drillOn("host1").run(["--live", "--yes", host, ...flags])).toMatchObject({
        code: 1,
        stderr: expect.stringContaining(message),
      });
    });

    test("so is that of the manager to which the command talks", async () => {
      const { stderr } = await cluster.skepOn("host1").run(["drill", "--live", "--yes", "host1"]);
      expect(stderr).toContain("choose host2 or host3 with --host");
    });

    test("it asks first", async () => {
      const asking = drillOn("host1").startInTerminal(["--live", "host2"]);
      await asking.waitForOutput(/web\.\d moves to host[^]*Go on\?/);
      asking.send("n\r");
      expect((await asking.finished).stdout).toContain("Nothing was changed.");
      expect(await sh("host2", "nft list tables")).not.toContain("skep_drill");
    });

    test("the leader is isolated, and its task moves as predicted", LONG, async () => {
      const leader = await cluster.leaderAmong(HOSTS);
      const [from, third] = others(leader);
      cluster.manager = from;
      const drill = drillOn(from).start([
        "--live",
        "-y",
        leader,
        "--duration=20s",
        "--keep-port=2222",
      ]);
      await drill.waitForOutput(/ is down/);
      const ports = [22, 2222, 3333].map((port) => answer(from, leader, port));
      expect(await Promise.all(ports)).toEqual(["hello", "hello", "silence"]);
      expect(await answer(leader, from, 3333)).toBe("silence");
      expect(await answer(leader, leader, 3333)).toBe("hello");
      const second = await drillOn(from).run(["--live", "--yes", third]);
      expect(second.stderr).toContain(`cannot isolate ${third}: the drill of ${leader} lasts for`);

      const { code, stderr, stdout } = await drill.finished;
      expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
      expect(stdout).toMatch(/^web\.\d +(host\d) +\1 +[\d.]+ s$/m);
      expect(stdout).toMatch(/^https:\/\/shop\.test +[1-9]\d+ /m);
      expect(await sh(leader, "nft list tables")).not.toContain("skep_drill");
      expect(await cluster.skepOn(from).output(["audit"])).toMatch(
        new RegExp(`isolate +node ${leader} +done`),
      );
      await cluster.converged();
    });

    describeIf("with Chromium", chromiumObstacle(), () => {
      test("the report has the verdict, the tables and the timeline", async () => {
        await using browser = await launchChromium();
        const page = await browser.newPage();
        await page.setContent(readFileSync(report(), "utf8"));
        expect(await page.locator("main").innerText()).toMatch(
          /was lost: (survives|returns after about \d+ s)\n[^]*shop\.test[^]*web\.\d[^]*\(the leader\) is isolated/,
        );
        await reviewPage(page, "drill");
      });
    });

    test("the isolation ends although the command and skepd are killed", LONG, async () => {
      cluster.manager = "host1";
      await untilAllowed("host1", "host2");
      const drill = drillOn("host1", ["sh", "-c", WITH_PID, "sh"]);
      const running = drill.start(["--live", "--yes", "host2", "--duration=15s"]);
      const [, pid] = await running.waitForOutput(/pid (\d+)[^]* is down/);
      await sh("host1", `kill -KILL ${pid!}`);
      await cluster.lab.kill("host2", "skepd");
      expect((await running.finished).stdout).not.toContain("has ended");
      expect(await answer("host1", "host2", 3333)).toBe("silence");
      await eventuallyPasses(async () =>
        expect(await answer("host1", "host2", 3333)).toBe("hello"),
      );

      // The two that are left need each other.
      await eventuallyPasses(async () => {
        const { stderr } = await drillOn("host1").run(["--live", "--yes", "host3"]);
        expect(stderr).toContain("the managers would lose their quorum: 1 of 3 would be left");
      });
      await cluster.lab.start("host2", "skepd");
      await eventuallyPasses(async () => expect(await stateOf("host2")).toBe("ready"));
      await cluster.converged();
    });

    test("a context leads to another manager, and Ctrl-C still gives a report", LONG, async () => {
      // In place of ssh, this runs the remote command on the socket of the host that is named.
      const host = `unix://${cluster.dir}/$(echo "$*" | grep -o 'host[123]')/skep.sock`;
      const ssh = `#!/bin/sh\nexec skep --host "${host}" system dial-stdio\n`;
      writeFileSync(join(folder, "ssh"), ssh, { mode: 0o755 });
      const env = { XDG_CONFIG_HOME: folder };
      const hosts = HOSTS.map(async (name) => {
        const { ID: nodeId } = await cluster.get<Node>(`/nodes/${name}`);
        return { name, nodeId, address: `ssh://${name}` };
      });
      const { ID: clusterId } = await cluster.get<{ ID: string }>("/swarm");
      await storeContext(env, "lab", { name: "lab", clusterId, hosts: await Promise.all(hosts) });
      await untilAllowed("host2", "host1");

      const script = `export PATH=${folder}:$PATH XDG_CONFIG_HOME=${folder} SKEP_CONTEXT=lab; ${WITH_PID}`;
      const drill = drillOn("host2", ["sh", "-c", script, "sh"]).start([
        "--live",
        "-y",
        "host1",
        "--duration=15s",
      ]);
      const [, pid] = await drill.waitForOutput(/pid (\d+)[^]*host1 is down/);
      await sh("host2", `kill -INT ${pid!}`);
      expect((await drill.finished).stdout).toMatch(/ends by itself in \d+ s[^]*Report: /);
      expect(readFileSync(report(), "utf8")).toContain(
        "the drill is unchecked: it was interrupted",
      );
      await cluster.converged();
    });

    test("a database that stays on its host fails the drill", LONG, async () => {
      const flags = [
        "--network=shop",
        "--route=shop.test/db:3000",
        "--mount=source=data,target=/data",
      ];
      await cluster
        .skepOn("host1")
        .output(createApp("db", [...flags, "--constraint=node.hostname==host2"]));
      await untilAllowed("host1", "host2");
      const { code, stderr, stdout } = await drillOn("host1").run([
        "--live",
        "-y",
        "host2",
        "--duration=10s",
      ]);
      expect(stdout).toContain("lost routes: https://shop.test/db");
      expect(stdout).toContain("db.1 waits for host2, which has its volume data (no backup)");
      expect({ code, stderr }).toEqual({
        code: 1,
        stderr:
          "db stays down: db.1 did not run on another node\nhttps://shop.test/db stays down: it still failed at the end of the isolation\n",
      });
      await cluster.converged();
    });
  });
});
