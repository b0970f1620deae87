/**
 * The troubles of encryption. None needs a kernel with ESP. `network.blocked` is left out, because only
 * hosts with ESP have encrypted packets that a firewall could drop.
 *
 * `node.encryption` is caused only on a kernel without ESP, in the cluster of `ageing.ts`, and ends
 * when the encryption is switched off. `network.exposed` ends when the hosts' addresses are trusted
 * again.
 */
import { AGEING_HOST } from "./ageing.js";
import type { Site } from "./site.js";
import type { Trouble } from "./trial.js";

/** Routers reach the neighbour over the ingress network. */
export const EXPOSED_NETWORK: Trouble = {
  kind: "network.exposed",
  subject: "ingress",
  async run(site, trial) {
    const sinceMs = Date.now();
    await site.run(`skep swarm update --untrusted-range-add ${rangeOf(site)}`);
    await trial.notice(sinceMs);
    // The path between these hosts is private, for which the remedy names a page.
    await site.run(trial.advised("skep docs"));
    await trustAgain(site);
  },
  cleanUp: trustAgain,
};

/** It runs in the cluster of one host, because no service may use the ingress network while it is replaced. */
export const KERNEL_WITHOUT_ESP: Trouble = {
  kind: "node.encryption",
  subject: AGEING_HOST,
  async run(site, trial) {
    await site.api.request("DELETE /networks/:id", { id: "ingress" });
    await site.run("while skep network inspect ingress; do sleep 1; done");
    const sinceMs = Date.now();
    await site.run("skep network create --driver overlay --ingress --opt encrypted ingress");
    await trial.notice(sinceMs);
    // The remedy is another kernel, which a host of the laboratory cannot get.
    await switchOff(site);
  },
  cleanUp: switchOff,
};

function rangeOf({ lab, manager }: Site): string {
  return `${lab.host(manager).address}/32`;
}

function trustAgain(site: Site): Promise<string> {
  return site.run(`skep swarm update --untrusted-range-rm ${rangeOf(site)}`);
}

function switchOff(site: Site): Promise<string> {
  return site.run("skep network update --encrypted=false ingress");
}
