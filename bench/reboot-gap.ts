/** The part of `survive` in which the shop takes orders during `skep cluster reboot`. */
import type { LabShop } from "../deploy/demo/shop/lab-shop.js";
import { judgeOrders } from "../deploy/demo/shop/orders.js";
import { RebootingHosts } from "../test/e2e/rebooting-hosts.js";
import type { Figure } from "./report.js";

export async function measureReboot(shop: LabShop): Promise<Figure[]> {
  const names = shop.lab.hosts.map(({ name }) => name);
  const hosts = await RebootingHosts.start(shop.lab, names);
  const orders = await shop.withOrders(() => hosts.skep.output(["cluster", "reboot"]));
  const { lost, worstGapMs } = judgeOrders(orders, await shop.storedItems());
  return [
    { name: "reboot_lost_rows", value: lost.length, unit: "count", target: 0 },
    { name: "reboot_gap_s", value: worstGapMs / 1000, unit: "s", target: 6 },
  ];
}
