// `npm run demo -- SCENARIO`: what it prints and reports.
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { afterEach, beforeEach, expect, test } from "vitest";

import { whyNoArchives } from "../../../deploy/demo/shop/archives.js";
import { chromiumObstacle, launchChromium } from "../../browser/chromium.js";
import { reviewPage } from "../../browser/review-page.js";
import { Terminal } from "../../e2e/terminal.js";
import { commandLine } from "../../setup/command-line.js";
import { describeIf, describeWithLab } from "../../setup/requirements.js";
import { SET_UP_TIMEOUT_MS } from "../../shop/running-shop.js";

const DEMO = fileURLToPath(new URL("../../../dist/deploy/demo/main.js", import.meta.url));

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "skep-recovery-test-"));
});

afterEach(() => {
  const left = readdirSync(folder).filter((name) => !name.endsWith(".html"));
  rmSync(folder, { recursive: true });
  expect(left).toEqual([]);
});

const program = () =>
  ["env", "BROWSER=", `TMPDIR=${folder}`, `INIT_CWD=${folder}`, process.execPath, DEMO] as const;
const demo = (...args: string[]) => commandLine(program(), process.env).output(args);

test.each([
  ["update", /duration of the update +\d.*\ntasks replaced +6\n/],
  ["partition", /not its clients.*answered elsewhere +\d.*tasks replaced +2\n/s],
  ["overload", /all cores are busy.*tasks replaced +0\n/s],
])("%s, on processes", async (scenario, figures) => {
  expect(await demo(scenario, "--engine=process")).toMatch(figures);
  expect(readdirSync(folder)).toEqual([`skep-${scenario}.html`]);
});

test.each([
  [["fallover"], "Allowed choices are failover, update, partition, overload"],
  [["update", "--runs=0"], "Expected 1 to 999"],
  [["update", "--shop"], "--shop: only with the scenario failover"],
  [["failover", "--shop", "--engine=process"], "cannot run the shop: it needs containers"],
  [["--no-swarm"], "--no-swarm: only with a scenario"],
  [["update", "--report=missing/report.html"], "cannot write the report: ENOENT"],
])("%s is refused", async (args, message) => {
  await expect(demo(...args)).rejects.toThrow(message);
});

describeWithLab("with a laboratory", () => {
  test("keys break and repair hosts", async () => {
    await using terminal = await Terminal.open([...program(), "failover", "--no-swarm"]);
    await terminal.waitFor(/pull the cable/);
    await terminal.press("9");
    await terminal.waitFor(/host3.* is paused[^]*host1 3, host2 3, host3 0/);
    await terminal.press("9", "5");
    await terminal.waitFor(/host3 is repaired[^]*daemon of host2.* is killed/);
    await terminal.press("q");
    await terminal.waitFor(/Report: [^]*exit status 0/);
  });

  test("in a failover, only requests to the lost host fail", async () => {
    const printed = await demo("failover", "--auto", "--engine=docker", "--no-swarm");
    expect(printed).toMatch(/failed requests +[1-9].*\nof these, to tasks on intact hosts +0\n/);
    expect(printed).toMatch(/answered elsewhere +[\d.]+ s\n.*by the engines +[\d.]+ s\n/);
  });

  describeIf("and the shop's images", whyNoArchives(), () => {
    test("the shop loses its primary, and no order", { timeout: SET_UP_TIMEOUT_MS }, async () => {
      const printed = await demo("failover", "--shop", "--engine=docker");
      console.log(printed);
      expect(printed).toMatch(/^caddy:\S+ is a stand-in, made from conda-forge's Caddy [\d.]+$/m);
      expect(printed).toMatch(
        /The primary is on (host\d).*\1 is switched off.*primary is on (?!\1)/s,
      );
      expect(printed).toMatch(
        /acknowledged orders +[1-9]\d+\nof these, lost +0\n.*\norders stored twice +0\n/,
      );
      expect(readFileSync(join(folder, "skep-failover.html"), "utf8")).toContain("of these, lost");
    });
  });

  describeIf("and Chromium", chromiumObstacle(), () => {
    // A failover takes Docker Swarm up to two minutes: only for the picture in the README.
    const scenario = process.env["SKEP_SCREENSHOTS"] === undefined ? "update" : "failover";

    test("the report shows Docker Swarm next to Skep", { timeout: 360_000 }, async () => {
      expect(await demo(scenario, "--engine=docker")).toMatch(
        /Skep +Docker Swarm\nrequests +\d+ +\d+/,
      );
      await using browser = await launchChromium();
      const page = await browser.newPage();
      await page.setContent(readFileSync(join(folder, `skep-${scenario}.html`), "utf8"));
      expect(await page.locator("h2").allInnerTexts()).toEqual(["Skep", "Docker Swarm"]);
      await reviewPage(page, scenario);
    });
  });
});
