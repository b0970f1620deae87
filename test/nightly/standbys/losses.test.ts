// Rarer losses of a site with standbys. host1 is the only manager, so the primary and the standby are workers.
// Each test goes on from the one before.
import { setTimeout as sleep } from "node:timers/promises";

import { expect, onTestFinished, test } from "vitest";

import { MIB } from "../../../shared/core/bytes.js";
import { COPY_LEASE } from "../../../shared/model/standby/replication.js";
import { chromiumObstacle, launchChromium } from "../../browser/chromium.js";
import { DESKTOP, reviewPage } from "../../browser/review-page.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { patienceMs } from "../../setup/patience.js";
import { describeIf, describeWithLab } from "../../setup/requirements.js";
import { LOSS_LIMIT_MS, useNotesSite } from "../../standbys/lab/notes-site.js";
import type { Write } from "../../standbys/lab/visitors.js";

const LONG = { timeout: patienceMs(6 * 60_000) };
const VIDEO_BYTES = 16 * MIB;

describeWithLab("a site with standbys and one manager", () => {
  const cluster = useOwnLab({ hosts: 3, managers: 1, data: "ext4", dataSize: 4 });
  const site = useNotesSite(cluster);
  const { visitors } = site;
  /** The writes that the old standby has lacked. */
  let unsent: readonly Write[];

  test("creates new volumes in the pool, and gives them a standby once a host fits", async () => {
    await site.open("host2", { standby: "{ max_age: 30s }" });
    await site.protected({ primary: "host2", standby: "host3" });
    expect(await site.skep("volume ls")).toMatch(/^notes_rows .* created empty /m);
  });

  test("serves, and sends its changes, without the manager", async () => {
    const [container] = await cluster.containersOf("notes_web", "notes_default");
    await site.withoutStop("host2", async () => {
      await cluster.lab.cutPower(["host1"]);
      await sleep(2 * COPY_LEASE.durationMs);
      const receivedBytes = await site.receivedBytes("host3");
      await cluster.within(container!, `head -c ${VIDEO_BYTES} /dev/urandom >/files/video`);
      await eventuallyPasses(async () => {
        expect((await site.receivedBytes("host3")) - receivedBytes).toBeGreaterThan(VIDEO_BYTES);
      });
    });
  });

  test("is fenced without the standby too, and goes on once it reaches that host again", async () => {
    const containers = await site.containers("host2");
    await cluster.lab.cut("host2", "host3");
    const fencedMs = Date.now() + COPY_LEASE.durationMs;
    await sleep(COPY_LEASE.durationMs + 3_000);
    expect(visitors.acknowledged.filter(({ sentAtMs }) => sentAtMs > fencedMs)).toEqual([]);

    await cluster.lab.mend("host2", "host3");
    await site.served();
    await site.boot("host1");
    await cluster.converged();
    await site.protected({ primary: "host2", standby: "host3" });
    expect(await site.containers("host2")).toBe(containers);
    expect(await site.takeLosses()).toEqual([]);
  });

  test("starts a standby that is too old only on request", LONG, async () => {
    await cluster.lab.cut("host2", "host3");
    const apartMs = Date.now();
    const late = await site.problem("standby.late");
    expect(late.Cause).toContain("would not be started by itself");
    expect(await site.skep("volume ls")).toMatch(/^notes_rows .* host3: late, \S+ old/m);
    await site.served(["host1", "host2"]);

    await cluster.lab.cutPower(["host2"]);
    const cutMs = Date.now();
    const { Cause, Remedy } = await site.problem("standby.waiting");
    expect(Cause).toMatch(/Host host2 is lost, .* because it is more than \w+ old/);
    expect(visitors.acknowledged.filter(({ sentAtMs }) => sentAtMs > cutMs)).toEqual([]);

    await site.follow(Remedy, "volume revert --standby");
    await site.served();
    unsent = await site.takeLosses();
    expect(unsent).not.toEqual([]);
    expect(unsent.filter(({ endedAtMs }) => endedAtMs < apartMs - LOSS_LIMIT_MS)).toEqual([]);
    await site.protected({ primary: "host3", standby: "host1" });
  });

  test("returns to the kept copies of the lost host with the problem's command", async () => {
    await cluster.lab.mend("host2", "host3");
    await site.boot("host2");
    const { Remedy } = await site.problem("standby.unsent");
    await site.follow(Remedy, "volume revert");
    await site.served();
    const rows = await site.shell("db", "cat /rows/table");
    await site.takeLosses();
    expect(unsent.filter(({ note }) => !rows.includes(note))).toEqual([]);
    await site.protected({ primary: "host2", standby: "host3" });
    await site.withoutProblems();
  });

  describeIf("in Chromium", chromiumObstacle(), () => {
    test("shows the standbys and the kept copies", async () => {
      const dashboard = cluster.skepOn("host1").start(["dashboard", "--no-open"]);
      onTestFinished(() => dashboard.kill("SIGINT"));
      const [url] = await dashboard.waitForOutput(/http:\S+dashboard/);
      await using browser = await launchChromium();
      const page = await browser.newPage({ viewport: DESKTOP });
      await page.goto(url);
      const table = page.getByRole("group", { name: "volumes" });
      expect(await table.innerText()).toMatch(/notes_rows.*host3: kept.*host3: current, \S+ old/s);
      await reviewPage(page, "standbys");
    });
  });

  test("starts the former primary on request if the target of a drain is lost", LONG, async () => {
    // No host can then be the next standby.
    await site.skep("node update --availability pause host1");
    await site.withoutLoss(() => site.skep("node drain --wait host2"));
    await cluster.lab.cutPower(["host3"]);
    await site.skep("node update --availability active host2");

    const { Remedy } = await site.problem("standby.waiting");
    const output = await site.follow(Remedy, "volume revert --standby");
    expect(output).toContain("make sure that the host is switched off");
    await site.served();
    const losses = await site.takeLosses();
    expect(losses, "the notes since the drain").not.toEqual([]);
    expect(losses.filter(({ storedOn }) => storedOn !== "host3")).toEqual([]);
    await site.skep("node update --availability active host1");
    await site.protected({ primary: "host2", standby: "host1" });
  });

  test("loses its standbys with the line, and does not stop", async () => {
    await site.withoutStop("host2", async () => {
      expect(await site.deploy({})).toContain('"notes_rows" loses its standby');
      await eventuallyPasses(async () => {
        expect(await cluster.run("host2", ["nft", "list", "tables"])).not.toContain("skep_fence");
      });
    });
  });
});
