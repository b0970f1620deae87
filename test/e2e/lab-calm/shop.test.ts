// The application of `deploy/examples/shop` with real programs and a single database: it is deployed
// and updated while customers place orders.
import { createRequire } from "node:module";

import { beforeAll, expect, test } from "vitest";

import { archivesObstacle } from "../../../deploy/demo/shop/archives.js";
import { describeIf, describeWithLab } from "../../setup/requirements.js";
import {
  deploy,
  ENTRANCES,
  expectSuccess,
  openShop,
  query,
  SET_UP_TIMEOUT_MS,
  whileOrdering,
} from "../../shop/running-shop.js";
import { useCalmLab } from "../cluster/labs.js";

const ECHO = `
  const [library, url] = process.argv.slice(1);
  const socket = new (require(library))(url);
  socket.on("open", () => socket.send("hello"));
  socket.on("message", (data) => { console.log(String(data)); socket.close(); });
`;

describeWithLab("the shop", () => {
  describeIf("with images made from packages", archivesObstacle(), () => {
    const cluster = useCalmLab("shop");

    const skep = (line: string): Promise<string> => cluster.skepOn("host1").output(line.split(" "));

    beforeAll(() => openShop(cluster), SET_UP_TIMEOUT_MS);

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

    test("an update with a migration fails no request and loses no order", async () => {
      const versions = await whileOrdering(cluster, "2", async () => {
        expectSuccess(await deploy(cluster, "2"));
      });
      expect(versions).toEqual({ proxy: ["1", "2"], direct: ["1", "2"] });
      expect(await query(cluster, "select * from versions order by 1")).toEqual(["1", "2"]);
    });
  });
});
