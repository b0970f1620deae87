/** The seeds in which users switch the encryption of networks on and off. */
import { planSwitchStart } from "../../../manager/networks/encryption/core/plan-switch.js";
import { encryptionSwitcher } from "../../../manager/networks/encryption/encryption-switcher.js";
import { nextKey } from "../../../manager/networks/keys/new-keys.js";
import type { Change } from "../../../manager/store/core/change.js";
import type { StoreView } from "../../../manager/store/core/view.js";
import { switchOf } from "../../../shared/model/encryption-switch.js";
import { isEncrypted, type Network } from "../../../shared/model/network.js";
import { type Fault, fault } from "../cluster/faults.js";
import type { SimCluster } from "../cluster/sim-cluster.js";
import { SimKernel } from "../cluster/sim-kernel.js";
import { pick } from "../pick.js";
import { cutPower } from "./faults.js";
import type { UserRequest } from "./user-requests.js";

export const FIRST_ENCRYPTION_SEED = 1_100_000;
const SEEDS = 100_000;

/** The number of keys before their first rotation. */
const FIRST_KEYS = 2;
/** A daemon that is back within this time has not been down. */
const RESTART_MS = 300;

export function hasEncryption(seed: number): boolean {
  return seed >= FIRST_ENCRYPTION_SEED && seed < FIRST_ENCRYPTION_SEED + SEEDS;
}

export function setUpEncryption(cluster: SimCluster): void {
  for (const manager of cluster.managers) manager.moreLoops = (term) => [encryptionSwitcher(term)];
  for (const worker of cluster.workers) worker.kernel = new SimKernel(worker, cluster);
}

export const ENCRYPTION_REQUESTS: Readonly<Record<string, UserRequest>> = {
  "switch a network": (view, random) => switchAll(view, [pick(random, view.networks())]),
  "switch all networks": (view) => switchAll(view, view.networks()),
  // A second rotation is hours away.
  "rotate the keys": (view, random, atMs) =>
    view.cluster()?.networkKeys?.length === FIRST_KEYS ? [nextKey(view, atMs, random)] : [],
};

const FAULTS = [
  fault("a firewall drops ESP", [1_000, 40_000], ({ workers }, random) => {
    const kernel = pick(random, workers).kernel!;
    kernel.blocksEsp = true;
    return () => void (kernel.blocksEsp = false);
  }),
  fault("a host reboots", [500, 8_000], ({ workers }, random) => cutPower(pick(random, workers))),
  fault("a daemon with a slow disk restarts", [1_000, 3_000], ({ clock, workers }, random) => {
    const worker = pick(random, workers);
    worker.disk.writeMs = 3_000;
    return () => {
      worker.kill();
      worker.disk.writeMs = 2;
      clock.after(RESTART_MS, () => worker.start());
    };
  }),
];

export const ENCRYPTION_FAULTS: Readonly<Record<string, Fault>> = Object.fromEntries(
  FAULTS.map((each) => [each.name, each]),
);

/** Switches are the most frequent events, so that most faults meet one. */
export const ENCRYPTION_EVENTS: readonly string[] = [
  ...Array.from({ length: 6 }, () => "switch all networks"),
  ...Object.keys(ENCRYPTION_REQUESTS),
  ...Object.keys(ENCRYPTION_FAULTS),
  "another leads",
];

function switchAll(view: StoreView, networks: readonly Network[]): Change[] {
  return networks
    .filter((network) => switchOf(network) === undefined)
    .map((network) => planSwitchStart(view, network, isEncrypted(network) ? "off" : "on"))
    .filter((change) => change !== undefined);
}
