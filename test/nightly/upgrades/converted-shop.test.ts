// A shop that release 0.5.0 has deployed with its copy of the PostgreSQL recipe is upgraded and converted under orders.
import { execFileSync } from "node:child_process";
import { cpSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { SHOP_FOLDER, whyNoArchives } from "../../../deploy/demo/shop/archives.js";
import { isWhole, LabShop, RECIPE_FOLDER } from "../../../deploy/demo/shop/lab-shop.js";
import { scratchFolder } from "../../../deploy/lab/record.js";
import { useFaultsLab } from "../../e2e/cluster/labs.js";
import { releaseMissing, releaseSkep } from "../../e2e/release-package.js";
import { formOnRelease, upgradeHosts } from "../../e2e/restart-skepd.js";
import { RELEASE_WITH_COPIES } from "../../recipe-project.js";
import { adviceIn } from "../../setup/advice.js";
import { describeIf, describeWithLab } from "../../setup/requirements.js";
import { OrderBook } from "../../shop/order-book.js";
import { SET_UP_TIMEOUT_MS } from "../../shop/running-shop.js";

function edit(path: string, text: string | RegExp, replacement: string): void {
  const before = readFileSync(path, "utf8");
  expect(before).toMatch(text);
  writeFileSync(path, before.replace(text, replacement));
}

/** A copy of the example, to which release 0.5.0 has added its recipe, and a user has added a setting. */
async function writeProject(folder: string): Promise<{ folder: string; recipe: string }> {
  cpSync(SHOP_FOLDER, folder, { recursive: true });
  edit(join(folder, "compose.yaml"), /^ {2}db:\n {4}x-postgres: .*$/m, "");
  const [node, skep] = await releaseSkep(RELEASE_WITH_COPIES);
  execFileSync(node, [skep, "add", "postgres"], { cwd: folder });
  const recipe = join(folder, "postgres");
  edit(join(recipe, "postgresql.conf"), "timezone = 'UTC'", "timezone = 'Europe/Oslo'");
  return { folder, recipe };
}

describeWithLab("the shop", () => {
  describeIf("of release 0.5.0", whyNoArchives() ?? releaseMissing(RELEASE_WITH_COPIES), () => {
    const cluster = useFaultsLab({ managers: 0 });

    test("keeps its setting and every order", { timeout: SET_UP_TIMEOUT_MS }, async () => {
      await formOnRelease(cluster, RELEASE_WITH_COPIES);
      const project = await writeProject(mkdtempSync(join(scratchFolder(cluster.dir), "shop-")));
      const shop = await LabShop.prepare(cluster.lab, new AbortController().signal, project);
      const orders = new OrderBook(shop);
      const tasks = async () => (await shop.waitUntil("all tasks", isWhole)).running.toSorted();
      const { program } = shop;
      shop.program = await releaseSkep(RELEASE_WITH_COPIES);
      await shop.deploy("VERSION=1");
      shop.program = program;

      const before = await tasks();
      expect(await orders.during(() => upgradeHosts(cluster))).toEqual([]);
      expect(await tasks()).toEqual(before);

      const file = join(project.folder, "compose.yaml");
      const plan = () => cluster.skepOn("host1").run(["deploy", "--plan", "-c", file]);
      const advice = adviceIn((await plan()).stderr).find(({ line }) => line.startsWith("add"));
      expect(await cluster.run("host1", ["sh", "-c", `skep ${advice!.line}`])).toContain(
        "Replaced the copy",
      );
      expect(readdirSync(project.recipe)).toEqual(["compose.yaml"]);
      expect((await plan()).stdout).toContain("in place of the project's copy");

      await shop.providePackages(RECIPE_FOLDER);
      const running = ["service", "ps", "--quiet", "--filter=desired-state=running"];
      const members = (await shop.skep(...running, "shop_db", "shop_db-etcd")).split("\n");
      await orders.during(() => shop.deploy("VERSION=1"));
      const isFormer = (id: string) => members.some((member) => id.startsWith(member));
      expect((await tasks()).filter(isFormer)).toEqual([]);
      expect(await shop.skep("exec", "shop_db", "psql", "-Atc", "show timezone", "app")).toBe(
        "Europe/Oslo",
      );
    });
  });
});
