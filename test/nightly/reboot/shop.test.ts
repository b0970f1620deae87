// The shop takes orders while its hosts reboot and one is replaced. Each test goes on from the one before.
import { beforeAll, expect, test } from "vitest";

import { isWhole, LabShop } from "../../../deploy/demo/shop/lab-shop.js";
import { isAcknowledged, judgeOrders } from "../../../deploy/demo/shop/orders.js";
import { formCluster } from "../../../deploy/lab/form-cluster.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import { RESTIC } from "../../backups/restic-image.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { eventuallyPasses, WAIT_TIMEOUT_MS } from "../../e2e/eventually.js";
import { RebootingHosts } from "../../e2e/rebooting-hosts.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { patienceMs } from "../../setup/patience.js";
import { describeIf, describeWithLab } from "../../setup/requirements.js";
import { OrderBook } from "../../shop/order-book.js";

const OLD = ["host1", "host2", "host3"];
const LONG = { timeout: patienceMs(30 * 60_000) };

let shop: LabShop;
let hosts: RebootingHosts;
let book: OrderBook;

async function underOrders(...command: string[]): Promise<void> {
  const orders = await shop.withOrders(async (ended) => {
    console.log(await hosts.skep.output(command));
    const count = ended.length;
    await shop.waitUntil("another order", () => ended.slice(count).some(isAcknowledged));
  });
  const { acknowledged, failed, worstGapMs } = judgeOrders(orders, await shop.storedItems());
  console.log(`${acknowledged} orders, ${failed} errors, worst gap ${Math.round(worstGapMs)} ms`);
  await book.expectKept(orders);
}

describeWithLab("the shop", () => {
  describeIf("with SSH", condaObstacle(RESTIC), () => {
    const cluster = useOwnLab({ hosts: 4, data: "ext4" });

    beforeAll(async () => {
      const [{ lab }, { signal }] = [cluster, new AbortController()];
      await formCluster(lab.hosts.slice(0, 3), 3, {
        clock: systemClock,
        signal,
        timeoutMs: WAIT_TIMEOUT_MS,
      });
      shop = await LabShop.prepare(lab, signal);
      await shop.deploy();
      book = new OrderBook(shop);
      hosts = await RebootingHosts.start(lab, OLD);
    }, LONG.timeout);

    test("loses no order in a reboot of all hosts", LONG, async () => {
      const { primary } = await shop.waitUntil("all tasks", isWhole);
      await underOrders("cluster", "reboot");
      expect([hosts.reboots.toSorted(), hosts.reboots.at(-1)]).toEqual([OLD, primary]);
    });

    test("loses no order when a host is replaced", LONG, async () => {
      const { lab } = cluster;
      const old = "host1";
      const token = await shop.skep("swarm", "join-token", "--quiet", "manager");
      shop.manager = "host4";
      await shop.skep("swarm", "join", "--token", token, `${lab.host(old).address}:2377`);
      await hosts.allowLogins(shop.manager);
      await eventuallyPasses(async () => {
        expect((await shop.skep("swarm", "raft")).match(/Follower/g)).toHaveLength(3);
      });
      await hosts.useContext([...OLD, shop.manager]);
      await underOrders("cluster", "remove", old);
      await lab.off(old);
      await shop.waitUntil("all tasks", isWhole);
    });
  });
});
