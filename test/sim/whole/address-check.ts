/**
 * Checks that no address, VNI, subnet or published port has two owners, including tasks on
 * unreachable hosts, and that a released address is not reused for a minute.
 */
import type { StoreEvent } from "../../../manager/store/core/change.js";
import { allVips, type NetworkAddresses } from "../../../shared/model/network.js";
import { isTerminal } from "../../../shared/model/task-state.js";
import type { Check, CheckContext } from "./check-context.js";

/** Long enough for all caches of the old owner to expire. */
const COOLDOWN_MS = 60_000;

interface Release {
  readonly owner: string;
  readonly atMs: number;
}

export class AddressCheck implements Check {
  readonly #context: CheckContext;
  #owners = new Map<string, string>();
  readonly #released = new Map<string, Release>();

  constructor(context: CheckContext) {
    this.#context = context;
  }

  committed(events: readonly StoreEvent[]): void {
    if (!events.some(({ type }) => type !== "revision" && type !== "cluster")) return;
    const owners = this.#count();
    const { nowMs } = this.#context;
    for (const [what, owner] of owners) {
      const before = this.#owners.get(what);
      if (before === owner) continue;
      const release =
        before === undefined ? this.#released.get(what) : { owner: before, atMs: nowMs };
      if (release !== undefined && release.owner !== owner)
        this.#checkCooldown(what, owner, release);
    }
    for (const [what, owner] of this.#owners) {
      if (!owners.has(what)) this.#released.set(what, { owner, atMs: nowMs });
    }
    this.#owners = owners;
  }

  #checkCooldown(what: string, owner: string, release: Release): void {
    // A port can be requested by number, and a manager that started later does not know the release
    // time.
    if (!what.startsWith("address") || this.#knownSinceMs > release.atMs) return;
    const cooldownMs = this.#context.nowMs - release.atMs;
    if (cooldownMs >= COOLDOWN_MS) return;
    const detail = `${what} of ${release.owner} is ${owner}'s after ${cooldownMs} ms`;
    this.#context.reportViolation("a released address is not reused too soon", detail);
  }

  get #knownSinceMs(): number {
    return this.#context.cluster.leader?.upSinceMs ?? Number.POSITIVE_INFINITY;
  }

  #count(): Map<string, string> {
    const { view } = this.#context;
    const owners = new Map<string, string>();
    const own = (what: string, owner: string): void => {
      const other = owners.get(what);
      if (other !== undefined && other !== owner) {
        this.#context.reportViolation(
          "nothing has two owners",
          `${what} is ${other}'s and ${owner}'s`,
        );
      }
      owners.set(what, owner);
    };
    const ownAll = (all: readonly NetworkAddresses[], owner: string): void => {
      for (const { networkId, addresses } of all)
        for (const address of addresses) own(`address ${networkId} ${address}`, owner);
    };
    for (const { id, vni, subnets } of view.networks()) {
      own(`VNI ${vni}`, id);
      for (const { cidr } of subnets) own(`subnet ${cidr}`, id);
    }
    for (const { id, gateways = [] } of view.nodes()) ownAll(gateways, `node ${id}`);
    for (const { id, endpoint } of view.services()) {
      ownAll(allVips(endpoint), `service ${id}`);
      for (const { PublishMode, Protocol = "tcp", PublishedPort = 0 } of endpoint?.ports ?? []) {
        if (PublishMode === "host" || PublishedPort === 0) continue;
        own(`port ${Protocol}/${PublishedPort}`, `service ${id}`);
      }
    }
    for (const { id, status, addresses = [] } of view.tasks()) {
      if (!isTerminal(status.state)) ownAll(addresses, `task ${id}`);
    }
    return owners;
  }
}
