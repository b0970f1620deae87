// The life of a site on three managers: the example shop with its replicated PostgreSQL, behind the
// router, while customers order. Each test goes on from the one before.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { beforeAll, beforeEach, expect, test } from "vitest";

import { whyNoArchives } from "../../../deploy/demo/shop/archives.js";
import { isWhole, LabShop } from "../../../deploy/demo/shop/lab-shop.js";
import { loseHost } from "../../../deploy/demo/shop/lose-host.js";
import type { Service } from "../../../shared/docker-api/service-spec.js";
import { BackupClient } from "../../backups/backup-client.js";
import { importResticImage, RESTIC } from "../../backups/restic-image.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { patienceMs } from "../../setup/patience.js";
import { describeIf, describeWithLab } from "../../setup/requirements.js";
import { OrderBook } from "../../shop/order-book.js";
import { useFaultsLab } from "../cluster/labs.js";
import { HOSTS } from "../cluster/test-cluster.js";
import { eventuallyPasses } from "../eventually.js";
import { LAST_RELEASE, releaseMissing, releaseSkep } from "../release-package.js";
import { formOnRelease, restartSkepd, upgradeHosts } from "../restart-skepd.js";

/** The first run on a machine makes the images, and builds the last release. */
const SET_UP_TIMEOUT_MS = patienceMs(15 * 60_000);

/** It passes the health check of the shop's image, and fails every other request. */
const BROKEN_SERVER = `http.createServer(({ url }, answer) => answer.writeHead(url === "/health" ? 200 : 500).end()).listen(3000)`;

const obstacle = whyNoArchives() ?? condaObstacle(RESTIC) ?? releaseMissing(LAST_RELEASE);

describeWithLab("the shop", () => {
  describeIf("that began on the last release", obstacle, () => {
    const cluster = useFaultsLab({ managers: 0 });
    const backups = new BackupClient(cluster);
    let shop: LabShop;
    let orders: OrderBook;
    let backedUp: string[];

    const whole = () => shop.waitUntil("all tasks of the shop", isWhole);
    const underOrders = (change: () => Promise<unknown>) => orders.during(change);
    const storedItems = async () => (await shop.storedItems()).toSorted();
    const sql = (statement: string) =>
      shop.skep("exec", "shop_db", "psql", "-Atc", statement, "app");
    const lastOrdersVersion = () => sql("select version from orders order by id desc limit 1");
    const tasksOf = (...services: string[]) => shop.skep("service", "ps", "--quiet", ...services);

    async function withReleasedClient(command: () => Promise<unknown>): Promise<void> {
      const { program } = shop;
      shop.program = await releaseSkep(LAST_RELEASE);
      await command().finally(() => (shop.program = program));
    }

    async function setUpBackups(): Promise<void> {
      const folder = join(cluster.dir, `repository-${Date.now()}`);
      mkdirSync(folder);
      writeFileSync(`${folder}.password`, "correct horse");
      await shop.skep("backup", "setup", folder, `--password-file=${folder}.password`);
    }

    beforeAll(async () => {
      await formOnRelease(cluster, LAST_RELEASE);
      shop = await LabShop.prepare(cluster.lab, new AbortController().signal);
      orders = new OrderBook(shop);
      for (const host of HOSTS) await importResticImage(cluster.engineOn(host));
    }, SET_UP_TIMEOUT_MS);

    beforeEach(({ onTestFailed }) => {
      onTestFailed(async () => {
        console.error(await shop.skep("stack", "ps", "--no-trunc", "shop"));
        console.error(await shop.skep("stack", "logs", "--tail=20", "--timestamps", "shop"));
      });
    });

    test("is deployed, and backed up", { timeout: SET_UP_TIMEOUT_MS }, async () => {
      await shop.deploy("VERSION=1");
      expect(await underOrders(() => Promise.resolve())).toEqual([]);
      await setUpBackups();
      backedUp = await storedItems();
      expect(await shop.skep("backup", "run", "shop_db-member")).toContain("is stored");
    });

    test("is upgraded host by host, without a failed order or a replaced task", async () => {
      const { running } = await whole();
      expect(await underOrders(() => upgradeHosts(cluster))).toEqual([]);
      expect((await whole()).running.toSorted()).toEqual(running.toSorted());
    });

    test("gives no order to a version that answers 500", async () => {
      const broken = [
        `--args=node -e '${BROKEN_SERVER}'`,
        "--stop-signal=SIGKILL",
        "--ready-deadline=2s",
      ];
      const update = ["service", "update", "--quiet", ...broken, "shop_web"];
      const failed = await underOrders(async () => {
        const { stderr, stdout } = await cluster.skepOn("host1").run(update);
        expect(stdout + stderr).toContain(
          "GET https://shop.test/ answers 500, and the version before answered 404",
        );
      });
      expect(failed).toEqual([]);
    });

    test("gets a new version and is rolled back, without a failed order", async () => {
      const members = await tasksOf("shop_db", "shop_db-etcd");
      expect(await underOrders(() => shop.deploy("VERSION=2"))).toEqual([]);
      expect(await lastOrdersVersion()).toBe("2");
      // A pipeline may still have the client of the last release.
      const rollBack = () => withReleasedClient(() => shop.skep("rollback", "-p", "shop"));
      expect(await underOrders(rollBack)).toEqual([]);
      expect(await lastOrdersVersion()).toBe("1");
      expect(await tasksOf("shop_db", "shop_db-etcd")).toBe(members);
    });

    test("completes a deployment during which the leader is killed", async () => {
      // The command talks to host1, and a leader that stops hands over first.
      if ((await cluster.leaderAmong(HOSTS)) === "host1") await restartSkepd(cluster, "host1");
      const leader = await cluster.leaderAmong(["host2", "host3"]);
      async function killLeaderInUpdate(): Promise<void> {
        await eventuallyPasses(async () => {
          const { UpdateStatus } = await cluster.get<Service>("/services/shop_web");
          expect(UpdateStatus?.State).toBe("updating");
        });
        await cluster.lab.kill(leader, "skepd");
        await cluster.leaderAmong(HOSTS.filter((host) => host !== leader));
        await cluster.lab.start(leader, "skepd");
      }
      await underOrders(() => Promise.all([shop.deploy("VERSION=3"), killLeaderInUpdate()]));
      expect(await lastOrdersVersion()).toBe("3");
    });

    test("takes orders without the host of its primary, and loses none", async () => {
      await cluster.detectLostHosts();
      const { host, orders: sent } = await loseHost(shop, HOSTS, console.log);
      await cluster.relaxFailureDetection();
      expect((await whole()).primary).not.toBe(host);
      await orders.expectKept(sent);
    });

    test("gets the orders of its backup back after a mistaken delete", async () => {
      await sql("delete from orders");
      await shop.skep("backup", "restore", "--yes", "shop_db-member");
      expect(await storedItems()).toEqual(backedUp);
    });

    test("moves a volume with its task, and restores its files on the new host", async () => {
      await backups.create("uploads", { keep: "3" }, ["--constraint=node.hostname!=host3"]);
      await backups.shell("uploads", "echo first > picture");
      await shop.skep("backup", "run", "uploads");
      await backups.shell("uploads", "echo second > picture");
      const hostOfTask = () =>
        shop.skep("service", "ps", "-f", "desired-state=running", "--format={{.Node}}", "uploads");
      const target = (await hostOfTask()) === "host1" ? "host2" : "host1";

      await shop.skep("volume", "move", "--stop", `--to=${target}`, "uploads");
      await backups.runs("uploads");
      expect(await hostOfTask()).toBe(target);
      expect(await backups.shell("uploads", "cat picture")).toBe("second");

      await shop.skep("backup", "restore", "--yes", "uploads");
      await backups.runs("uploads");
      expect(await backups.shell("uploads", "cat picture")).toBe("first");
      await backups.expectNoLeftovers();
    });

    test("is removed, and the hosts agree with the managers", async () => {
      await shop.skep("stack", "rm", "shop");
      await eventuallyPasses(async () => {
        expect(await shop.skep("service", "ls", "--format={{.Name}}")).toBe("uploads");
      });
      await cluster.converged();
    });
  });
});
