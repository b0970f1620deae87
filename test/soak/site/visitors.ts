/** Sends orders, uploads and notes from the laboratory's switch. */
import { type ShopAddress, withOrders } from "../../../deploy/demo/shop/orders.js";
import { PREFIX_LENGTH, SWITCH } from "../../../deploy/lab/layout.js";
import { HOSTS } from "./hosts.js";
import type { Site } from "./site.js";
import { type Stack, STACKS } from "./stacks.js";

/** Each request has a handshake of its own, and three hosts share this machine's processors. */
export const PER_SECOND = 3;

export async function withVisitors(site: Site, act: () => Promise<void>): Promise<void> {
  const { evidence, hosts, lab, operator } = site;
  const addresses = HOSTS.map((host) => lab.host(host).address);
  // The watch of a release ignores the errors of a single client, so each host sees another one.
  for (const address of addresses) {
    const source = address.replace(/\d+$/, "20$&");
    await hosts.run(
      SWITCH,
      `ip address add ${source}/${PREFIX_LENGTH} dev br0; ip route add ${address} dev br0 src ${source}`,
    );
  }
  const rootPem = await operator.output({ words: ["route", "ca"], isQuiet: true });

  async function visit([stack, ...others]: readonly Stack[]): Promise<void> {
    if (stack === undefined) return act();
    const { name, traffic } = stack;
    const target = { name: `${name}.test`, path: `/${traffic}`, perSecond: PER_SECOND };
    const address: ShopAddress = { ...target, addresses, rootPem };
    await withOrders(
      address,
      (command) => lab.commandFor(SWITCH, command),
      (ended) => {
        evidence.requests[traffic] = ended;
        return visit(others);
      },
    );
  }
  await visit(STACKS);
}
