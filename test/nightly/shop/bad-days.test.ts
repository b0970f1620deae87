// What goes wrong when a small company runs the example shop, under steady requests: no request
// fails, no row is lost, and no task is replaced that the plan did not name.
import { createRequire } from "node:module";

import { beforeAll, expect, test } from "vitest";

import { whyNoArchives } from "../../../deploy/demo/shop/archives.js";
import { readView } from "../../e2e/cluster/cluster-view.js";
import { useCalmLab } from "../../e2e/cluster/labs.js";
import { HOSTS } from "../../e2e/cluster/test-cluster.js";
import type { CommandResult } from "../../setup/command-line.js";
import { describeIf, describeWithLab } from "../../setup/requirements.js";
import { appImage } from "../../shop/images.js";
import {
  deploy,
  ENTRANCES,
  expectSuccess,
  openShop,
  query,
  SET_UP_TIMEOUT_MS,
  type ShopChange,
  whileOrdering,
} from "../../shop/running-shop.js";

/** What each version adds to the Dockerfile of version 2. */
const VERSIONS = {
  crashing: 'CMD ["node", "missing.js"]',
  sick: "HEALTHCHECK --interval=2s --start-period=5s CMD echo the database is not migrated; false",
  // Its migration breaks a constraint that the test adds.
  "3": "",
};

const ECHO = `
  const [library, url] = process.argv.slice(1);
  const socket = new (require(library))(url);
  socket.on("open", () => socket.send("hello"));
  socket.on("message", (data) => { console.log(String(data)); socket.close(); });
`;

describeWithLab("the shop on bad days", () => {
  describeIf("with images made from packages", whyNoArchives(), () => {
    const cluster = useCalmLab("shop");

    beforeAll(async () => {
      await openShop(cluster);
      for (const [version, line] of Object.entries(VERSIONS)) {
        const build = ["build", "--quiet", `--tag=${appImage(version)}`, "-"];
        const dockerfile = `FROM ${appImage("2")}\nENV VERSION=${version}\n${line}`;
        for (const host of HOSTS)
          expectSuccess(await cluster.engineOn(host).run(build, dockerfile));
      }
    }, SET_UP_TIMEOUT_MS);

    const skep = (line: string): Promise<string> => cluster.skepOn("host1").output(line.split(" "));

    async function serving(): Promise<string[]> {
      const { tasks } = await readView(cluster.lab.host("host1").skepSocket);
      return tasks.filter(({ isServing }) => isServing).map(({ Name = "" }) => Name);
    }

    /** @param served the version that answers afterwards */
    async function deployUnderLoad(version: string, served: string, change: ShopChange = {}) {
      const before = await serving();
      const plan = await deploy(cluster, version, { ...change, flags: ["--plan"] });
      expectSuccess(plan);
      let result!: CommandResult;
      const versions = await whileOrdering(cluster, served, async () => {
        result = await deploy(cluster, version, change);
      });
      const after = await serving();
      const replaced = before.filter((name) => !after.includes(name));
      const slots = replaced.map((name) => name.replace(/\.\w+$/, "")).toSorted();
      for (const slot of slots) expect(plan.stdout).toMatch(new RegExp(` ${slot} +replaced`));
      return { ...result, plan: plan.stdout, replaced: slots, versions };
    }

    const ALL_OF_WEB = ["shop_web.1", "shop_web.2", "shop_web.3"];

    test("the three members of etcd have found each other", async () => {
      const check = "exec shop_etcd.1 etcdctl endpoint health --cluster --write-out=json";
      const members = JSON.parse(await skep(check)) as object[];
      expect(members).toHaveLength(3);
      for (const slot of [1, 2, 3]) {
        const member = { endpoint: `http://etcd-${slot}:2379`, health: true };
        expect(members).toContainEqual(expect.objectContaining(member));
      }
    });

    test("the logs of the stack have the lines of each service", async () => {
      const logs = await skep("stack logs shop web migrate");
      expect(logs).toMatch(/^shop_web\.3\S* +\| version 1 listens on port 3000$/m);
      expect(logs).toMatch(/^shop_migrate\S* +\| migrated to version 1$/m);
    });

    test.each([
      ["db:5432", "is the virtual address of service shop_db"],
      ["etcd-2:2379", "shop_etcd.2"],
    ])("a trace from another host's task knows %s", async (target, name) => {
      const traced = await skep(`network trace shop_cache.1 ${target}`);
      expect(traced).toContain(name);
      expect(traced).toMatch(/: connected, \d+ ms/);
    });

    test.each(Object.entries(ENTRANCES))("a WebSocket echoes: %s", async (_, address) => {
      const words = [ECHO, createRequire(import.meta.url).resolve("ws"), `ws://${address}/echo`];
      expect(await cluster.run("host1", [process.execPath, "-e", ...words])).toBe("hello");
    });

    test.each([
      ["crashing", /failed on host\d: exit code 1\n(.*\n)*.*\| .*MODULE_NOT_FOUND/],
      ["sick", /unhealthy.*the database is not migrated.*\n.*\| version sick listens/],
    ])("a %s version is rolled back, with its cause", async (version, cause) => {
      const { code, replaced, stderr } = await deployUnderLoad(version, "1");
      expect([code, replaced, stderr]).toEqual([1, [], expect.stringMatching(cause)]);
      const explained = await skep("service explain shop_web");
      expect(explained).toMatch(cause);
      expect(explained).toContain("rolled back");
    });

    test("a migration that has failed holds the version back, and runs again", async () => {
      await query(cluster, "alter table versions add constraint not_3 check (version <> '3')");
      const { code, replaced, stderr } = await deployUnderLoad("3", "1");
      expect([code, replaced]).toEqual([1, []]);
      expect(stderr).toMatch(/migrate\.1 failed on host\d: exit code 1\n(.*\n)*.*\| .*not_3/);
      await query(cluster, "alter table versions drop constraint not_3");
      expect(await deployUnderLoad("3", "3", { config: "open" })).toMatchObject({
        code: 0,
        replaced: ALL_OF_WEB,
        versions: { proxy: ["1", "3"], direct: ["1", "3"] },
      });
      const numbered = "select * from versions where version ~ '^[0-9]' order by 1";
      expect(await query(cluster, numbered)).toEqual(["1", "3"]);
    });

    test("a changed config is rotated", async () => {
      const { code, plan, replaced } = await deployUnderLoad("3", "3", { config: "closed" });
      expect([code, replaced]).toEqual([0, ALL_OF_WEB]);
      expect(plan).toContain("rotate config shop_site\n");
      const read = ["exec", "shop_web.1", "cat", "/site"];
      expect(await cluster.skepOn("host1").output(read)).toBe("closed");
    });

    test("the two command lines take turns", async () => {
      // `service update` runs no migration, so the database must know the version already.
      const update = ["service", "update", "--no-resolve-image", `--image=${appImage("1")}`];
      await whileOrdering(cluster, "1", async () => {
        await cluster.docker([...update, "shop_web"]);
      });
      const same = await deployUnderLoad("1", "1", { config: "closed" });
      expect(same).toMatchObject({ code: 0, replaced: [] });
    });
  });
});
