/**
 * Follows the changes that others make to the host's firewall. It remembers Docker's rules, restores
 * them after a flush, and reports what it cannot repair. While nothing changes, it runs no program.
 */
import { isDeepStrictEqual } from "node:util";

import type { NetworkFault } from "../../../shared/docker-api/node-spec.js";
import type { Measurements } from "../../../shared/metrics/measurements.js";
import type { NodeId } from "../../../shared/model/ids.js";
import type { NodeNetworks } from "../../../shared/model/node-networks.js";
import type { Clock, Timer } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import { blockedForwardingFault, refusedRulesFault } from "../core/network-faults.js";
import { type Kernel, KernelRefusedError } from "../kernel/kernel.js";
import { blockingChain, foreignTables } from "./core/blocking-chain.js";
import {
  type EngineRules,
  isFlushed,
  parseEngineRules,
  restoreCommands,
} from "./core/engine-rules.js";
import { EngineRulesFile } from "./engine-rules-file.js";

/** A check waits this long after a change, because an engine changes many rules at once. */
const SETTLE_MS = 100;
/**
 * A fault is checked again at this interval, because its end does not always cause a notification.
 */
const RECHECK_MS = 5_000;
const LOST_PORTS =
  "the firewall was flushed and a container ended while skepd was stopped, so the ports that containers publish have no rules";
const BRIDGE_FILTERING = "/proc/sys/net/bridge/bridge-nf-call-iptables";

export interface FirewallKeeperOptions {
  readonly nodeId: NodeId;
  readonly folder: string;
  readonly kernel: Kernel;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly measurements?: Measurements;
  /** @throws KernelRefusedError */
  readonly repairOwnChains: (applied: NodeNetworks) => Promise<void>;
  readonly onDue: () => void;
  readonly onFaultChanged: () => void;
}

export class FirewallKeeper {
  readonly #options: FirewallKeeperOptions;
  readonly #file: EngineRulesFile;
  /** Docker's rules for `iptables` and for `ip6tables`; undefined until the file has been read. */
  #engineRules: Map<string, EngineRules> | undefined;
  #settling: Timer | undefined;
  #recheck: Timer | undefined;
  #isDue = false;
  #foundFault: NetworkFault | undefined;
  #engineFault: NetworkFault | undefined;

  constructor(options: FirewallKeeperOptions) {
    this.#options = options;
    this.#file = new EngineRulesFile(options.folder, options.kernel, options.logger);
  }

  get isDue(): boolean {
    return this.#isDue;
  }

  get fault(): NetworkFault | undefined {
    return this.#foundFault ?? this.#engineFault;
  }

  markChanged(): void {
    this.#settling ??= this.#options.clock.after(SETTLE_MS, () => {
      this.#settling = undefined;
      this.#isDue = true;
      this.#options.onDue();
    });
  }

  /** See `NetworkPlane.reportEngineFirewall`. */
  reportEngine(refusal: string | undefined): void {
    const before = this.fault;
    if (refusal === undefined) this.#engineFault = undefined;
    else this.#engineFault ??= refusedRulesFault(refusal);
    this.#announce(before);
  }

  async repair(applied: NodeNetworks | undefined): Promise<void> {
    this.#isDue = false;
    const found = await this.#repairOrExplain(applied);
    const before = this.fault;
    this.#foundFault = found;
    this.#announce(before);
    this.#recheck?.cancel();
    if (found) this.#recheck = this.#options.clock.after(RECHECK_MS, () => this.markChanged());
  }

  /** Stores the rules with the containers that run now. */
  async stop(): Promise<void> {
    this.#settling?.cancel();
    this.#recheck?.cancel();
    // A change that has not been read may be the end of a container, whose rules must not return.
    const isCurrent = this.#settling === undefined && !this.#isDue;
    if (this.#engineRules !== undefined && isCurrent) await this.#file.write(this.#engineRules);
  }

  async #repairOrExplain(applied: NodeNetworks | undefined): Promise<NetworkFault | undefined> {
    const { nodeId, repairOwnChains } = this.#options;
    try {
      const stored = this.#engineRules === undefined ? await this.#file.read() : undefined;
      const rules = (this.#engineRules ??= new Map(stored?.programs));
      const before = new Map(rules);
      const outcome = await this.#keepEngineRules(rules, "iptables");
      if (applied !== undefined) await repairOwnChains(applied);
      await this.#keepEngineRules(rules, "ip6tables");
      if (outcome === "restored" && stored?.lacksPorts === true) this.reportEngine(LOST_PORTS);
      if (!isDeepStrictEqual(rules, before)) await this.#file.write(rules);
    } catch (cause) {
      if (!(cause instanceof KernelRefusedError)) throw cause;
      return refusedRulesFault(cause.message);
    }
    // Docker registers a network with firewalld only for its first task.
    const hasTasks = applied?.networks.some(({ endpoints }) =>
      endpoints.some((endpoint) => endpoint.nodeId === nodeId),
    );
    return hasTasks === true ? await this.#findBlockingChain() : undefined;
  }

  async #keepEngineRules(
    rules: Map<string, EngineRules>,
    program: "iptables" | "ip6tables",
  ): Promise<"restored" | undefined> {
    const { kernel, logger, measurements } = this.#options;
    const { status, stdout } = await kernel.run([`${program}-save`]);
    if (status !== 0) return undefined;
    const present = parseEngineRules(stdout);
    const known = rules.get(program);
    if (!isFlushed(present, known)) {
      rules.set(program, present);
      return undefined;
    }
    if (known === undefined) return undefined;
    const input = [...restoreCommands(known, present), ""].join("\n");
    await kernel.runOrThrow([`${program}-restore`, "-w", "--noflush"], { input });
    measurements?.networkRepairs.inc({ part: "ingress" });
    logger.warn({ program }, "the firewall was flushed; restored the rules of Docker");
    this.reportEngine(undefined);
    return "restored";
  }

  async #findBlockingChain(): Promise<NetworkFault | undefined> {
    const { kernel } = this.#options;
    const tables = await kernel.run(["nft", "list", "tables"]);
    for (const table of foreignTables(tables.stdout)) {
      const { stdout } = await kernel.run(["nft", "--stateless", "--terse", `list table ${table}`]);
      const [setting = ""] = await kernel.readLines([BRIDGE_FILTERING]);
      const chain = blockingChain(stdout, setting.endsWith(":1") ? "filtered" : "unfiltered");
      if (chain !== undefined) return blockedForwardingFault(table, chain);
    }
    return undefined;
  }

  #announce(before: NetworkFault | undefined): void {
    const { logger, onFaultChanged } = this.#options;
    const { fault } = this;
    if (fault?.Cause === before?.Cause) return;
    if (fault === undefined) logger.info({}, "the firewall of this host works again");
    else logger.warn({ reason: fault.Cause, remedy: fault.Remedy }, "cannot repair the firewall");
    onFaultChanged();
  }
}
