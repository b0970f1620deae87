/**
 * Checks the switches of encryption against the hosts' kernels. The leader does not wait for a host that
 * is down, so such a host is not judged until it has caught up, which it must do in the end.
 */
import { hostsOn } from "../../../manager/networks/encryption/core/network-hosts.js";
import { showEncryption } from "../../../manager/networks/encryption/core/plan-switch.js";
import type { StoreEvent } from "../../../manager/store/core/change.js";
import { type Stage, stageOf, switchOf } from "../../../shared/model/encryption-switch.js";
import { isEncrypted, type Network, networkName } from "../../../shared/model/network.js";
import { isDown } from "../../../shared/model/node.js";
import type { SimWorker } from "../cluster/sim-worker.js";
import type { Check, CheckContext } from "./check-context.js";

const SENDS_ESP: readonly Stage[] = ["sent", "required"];
/** By then, a host that has returned has its state from the leader, and no longer from its disk. */
const SETTLED_MS = 1_000;

interface Host {
  readonly worker: SimWorker;
  /** The stage in its kernel. */
  readonly stage: Stage;
}

export class EncryptionCheck implements Check {
  readonly #context: CheckContext;
  /** The pairs of a host and a network that has changed while the host was down or not on it. */
  readonly #behind = new Set<string>();

  constructor(context: CheckContext) {
    this.#context = context;
  }

  committed(events: readonly StoreEvent[]): void {
    for (const event of events) {
      if (event.type !== "network" || event.after === undefined) continue;
      const network = event.after;
      const to = switchOf(network)?.to;
      const step = to === undefined ? "settled" : `being switched ${to}`;
      this.#context.log(`network ${networkName(network.spec)} is ${step}: ${stageOf(network)}`);
      const awaited = this.#awaitedOn(network);
      for (const worker of this.#context.workers)
        if (!awaited.includes(worker)) this.#behind.add(pairOf(worker, network));
    }
    if (events.some(({ type }) => type === "network")) this.tick();
  }

  tick(): void {
    for (const network of this.#context.view.networks()) {
      const hosts: Host[] = [];
      for (const worker of this.#awaitedOn(network)) {
        const stage = stageIn(worker, network);
        if (stage === undefined) continue;
        const isCaughtUp =
          stage === stageOf(network) && this.#context.healthyForMs(worker.nodeId) > SETTLED_MS;
        if (isCaughtUp) this.#behind.delete(pairOf(worker, network));
        if (!this.#behind.has(pairOf(worker, network))) hosts.push({ worker, stage });
      }
      for (const sender of hosts) {
        this.#checkReport(network, sender);
        for (const receiver of hosts) this.#checkPath(network, sender, receiver);
      }
    }
  }

  deviations(): string[] {
    const { view } = this.#context;
    const deviations: string[] = [];
    for (const network of view.networks()) {
      const name = networkName(network.spec);
      const { Switching, Waiting = "" } = showEncryption(view, network);
      if (Switching) deviations.push(`the switch of ${name} has not ended: ${Waiting}`);
      for (const worker of this.#awaitedOn(network))
        if (stageIn(worker, network) !== stageOf(network))
          deviations.push(
            `${worker.name} has not applied the stage ${stageOf(network)} of ${name}`,
          );
    }
    return deviations;
  }

  #checkReport(network: Network, { stage, worker }: Host): void {
    if (!isEncrypted(network) || SENDS_ESP.includes(stage)) return;
    const detail = `${worker.name} is in the stage ${stage} of ${networkName(network.spec)}`;
    this.#context.reportViolation("no host sends an encrypted network in clear text", detail);
  }

  #checkPath(network: Network, sender: Host, receiver: Host): void {
    if (accepts(receiver, sender)) return;
    const detail = `on ${networkName(network.spec)}, from ${sender.worker.name} (${sender.stage}) to ${receiver.worker.name} (${receiver.stage})`;
    this.#context.reportViolation("no host drops what another one sends", detail);
  }

  /** The network's hosts that are not down. */
  #awaitedOn(network: Network): SimWorker[] {
    return hostsOn(this.#context.view, network)
      .filter((node) => !isDown(node))
      .map(({ id }) => this.#context.worker(id)!);
  }
}

function pairOf({ name }: SimWorker, { id }: Network): string {
  return `${name} ${id}`;
}

/** @returns undefined if the host's kernel does not have the network */
function stageIn({ kernel }: SimWorker, { id }: Network): Stage | undefined {
  const applied = kernel?.applied?.networks.find(({ networkId }) => networkId === id);
  if (applied === undefined) return undefined;
  if (applied.encryption === undefined) return applied.accepts === "both" ? "accepted" : "clear";
  return applied.accepts === "both" ? "sent" : "required";
}

function accepts(receiver: Host, sender: Host): boolean {
  if (!SENDS_ESP.includes(sender.stage)) return receiver.stage !== "required";
  if (receiver.stage === "clear") return false;
  const from = sender.worker.kernel!;
  const to = receiver.worker.kernel!;
  // After a boot, a host has no keys until it reaches a manager.
  if (from.applied?.keys === undefined || to.applied?.keys === undefined) return true;
  return to.canDecrypt(from);
}
