/**
 * Programs the host's kernel with the networks that the managers send: overlays, published ports,
 * virtual addresses and DNS names. One loop does all of it sequentially. A pass applies the
 * difference to the last applied state; a drift check reads the kernel, after a notification and
 * periodically, and repairs what differs.
 *
 * The desired state is kept on disk, so that it survives a restart without a manager. Engines set
 * up a task's networks through `NetworkPlane`.
 */
import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";

import { pause } from "../../shared/async/signals.js";
import { Wakeup } from "../../shared/async/wakeup.js";
import { SECOND_MS } from "../../shared/core/time.js";
import type { NetworkDescription } from "../../shared/docker-api/node-spec.js";
import type { TaskId } from "../../shared/model/ids.js";
import type { NodeNetworks } from "../../shared/model/node-networks.js";
import type { Timer } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import { DriftCheckSchedule } from "./core/drift-check-schedule.js";
import { dnsState, networkNames } from "./dns/core/dns-state.js";
import { NO_CHOICE, type RouterChoice, withRouterNames } from "./dns/core/router-names.js";
import type { DnsServerSupervisor } from "./dns/dns-server-supervisor.js";
import { DriftRepairer } from "./drift-repairer.js";
import { EncryptionMonitor } from "./encryption/encryption-monitor.js";
import { kernelProbes } from "./encryption/esp-probes.js";
import { FirewallKeeper } from "./firewall/firewall-keeper.js";
import type { HostNetworkOptions } from "./host-network-options.js";
import { HostTasks } from "./host-tasks.js";
import { IngressReconciler } from "./ingress/ingress-reconciler.js";
import { HostRoutes } from "./kernel/host-routes.js";
import { namespaceOf } from "./kernel/kernel.js";
import { KernelTables } from "./kernel/kernel-tables.js";
import { watchHost } from "./kernel/monitors.js";
import type {
  NetworkDeclaration,
  NetworkPlane,
  TaskDnsConfig,
  TaskNetwork,
} from "./network-plane.js";
import { NetworkStateFile } from "./network-state-file.js";
import { OverlayReconciler } from "./overlay/overlay-reconciler.js";
import { reattachVeths } from "./overlay/reattach-veths.js";
import { PassFailures } from "./pass-failures.js";
import { PassWaiter, WAIT_LIMIT_MS } from "./pass-waiter.js";
import { ConnectionResetter } from "./resets/connection-resetter.js";
import { TaskFiles } from "./task-files.js";
import { VipReconciler } from "./vip/vip-reconciler.js";

/** Delay before a failed namespace is programmed again, unless its task has ended. */
const NAMESPACE_RETRY_MS = 1_000;
const HOST_RESOLV_CONF = "/etc/resolv.conf";

export class HostNetwork implements NetworkPlane {
  readonly #options: HostNetworkOptions;
  readonly #logger: Logger;
  readonly #file: NetworkStateFile;
  readonly #overlay: OverlayReconciler;
  readonly #ingress: IngressReconciler;
  readonly #addresses: VipReconciler;
  readonly #tasks: HostTasks;
  readonly #resets: ConnectionResetter;
  readonly #routes: HostRoutes;
  readonly #tables: KernelTables;
  readonly #driftRepair: DriftRepairer;
  #desired: NodeNetworks | undefined;
  /** Called once that state is in the kernel. */
  readonly #onApplied = new WeakMap<NodeNetworks, () => void>();
  /** Last applied state; a pass is due while it differs from the desired one. */
  #applied: NodeNetworks | undefined;
  #isPassDue = false;
  #routerChoice = NO_CHOICE;
  readonly #firewall: FirewallKeeper;
  readonly #encryption: EncryptionMonitor;
  readonly #checks: DriftCheckSchedule;
  readonly #failures: PassFailures;
  #retry: Timer | undefined;
  readonly #requests = new Wakeup();
  readonly #passes: PassWaiter;

  constructor(options: HostNetworkOptions) {
    const { folder, hostResolvConf = HOST_RESOLV_CONF, kernel, logger, nodeId } = options;
    this.#options = options;
    this.#logger = logger.child({ part: "network" });
    this.#passes = new PassWaiter(options.clock);
    this.#file = new NetworkStateFile(folder, this.#logger);
    this.#overlay = new OverlayReconciler(kernel);
    const mtuOf = this.#overlay.mtuOf.bind(this.#overlay);
    this.#ingress = new IngressReconciler(kernel, nodeId, options.ownPorts, mtuOf);
    this.#addresses = new VipReconciler(kernel, (taskId, cause) => {
      this.#logger.debug({ taskId, error: cause }, "failed to program a task's network namespace");
    });
    const files = new TaskFiles(join(folder, "tasks"), hostResolvConf, this.#logger);
    this.#tasks = new HostTasks(files, this.#overlay, this.#addresses);
    const pids = (): ReadonlyMap<TaskId, number> => this.#addresses.pids();
    this.#resets = new ConnectionResetter({ ...options, logger: this.#logger, pids });
    this.#routes = new HostRoutes(options);
    this.#tables = new KernelTables(kernel);
    this.#checks = new DriftCheckSchedule(options.clock.nowMs());
    this.#driftRepair = new DriftRepairer(
      {
        kernel,
        overlay: this.#overlay,
        ingress: this.#ingress,
        dnsServer: options.dnsServer,
        vips: this.#addresses,
        tables: this.#tables,
      },
      this.#logger,
      options.measurements?.networkRepairs,
    );
    const onFaultChanged = (): void => this.#routes.markChanged();
    const reporting = { ...options, logger: this.#logger, onFaultChanged };
    this.#failures = new PassFailures(reporting);
    const probes = kernelProbes(kernel);
    this.#encryption = new EncryptionMonitor({ ...reporting, probes, onChanged: onFaultChanged });
    this.#firewall = new FirewallKeeper({
      ...reporting,
      repairOwnChains: (applied) => this.#driftRepair.repairFirewall(applied),
      onDue: () => this.#requests.wake(),
    });
  }

  /** Answers the names of this host's tasks. */
  get dnsServer(): DnsServerSupervisor {
    return this.#options.dnsServer;
  }

  /**
   * Resolves once the state is on disk; the kernel is programmed in the background.
   * @param applied called once the state is on disk and in the kernel, unless a newer state
   * replaced it
   */
  async update(desired: NodeNetworks, applied: () => void = () => undefined): Promise<void> {
    this.#desired = desired;
    this.#requestPass();
    const { keys: _, ...stored } = desired; // keys must not reach the disk
    await this.#file.write(stored);
    const report = (): void => {
      this.#encryption.reportSteps(desired);
      applied();
    };
    if (this.#applied === desired) report();
    else this.#onApplied.set(desired, report);
  }

  chooseTasks(choice: RouterChoice): void {
    if (isDeepStrictEqual(choice, this.#routerChoice)) return;
    const tasks = { slow: [...choice.slow], retained: [...choice.retained] };
    this.#logger.info(tasks, "the tasks that the router avoids or retains have changed");
    this.#routerChoice = choice;
    this.#requestPass();
  }

  get desired(): NodeNetworks | undefined {
    return this.#desired;
  }

  /** Resolves once the latest state is in the kernel, or `signal` aborts. */
  async waitUntilApplied(signal: AbortSignal): Promise<void> {
    while (!signal.aborted && this.#applied !== this.#desired) await this.#passes.next(signal);
  }

  /** Runs until `signal` aborts; the kernel then keeps its state. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, folder, kernel } = this.#options;
    await this.#restore();
    // Hosts without networks are not changed.
    while (this.#desired === undefined && !signal.aborted) {
      await this.#waitForRequest(WAIT_LIMIT_MS, signal);
    }
    await this.#tables.raiseLimits(this.#logger);
    await kernel.useNftAlias(folder, this.#logger);
    const watching = { kernel, clock, signal };
    const onHint = (): void => {
      this.#checks.hintHost();
      this.#requests.wake();
    };
    const watchingHost = watchHost(watching, {
      desired: () => this.#overlay.desired,
      onHint,
      onRules: () => this.#firewall.markChanged(),
      onHostRoute: () => this.#routes.markChanged(),
    });
    const monitoring = this.#encryption.run(signal);
    this.#isPassDue = true;
    this.#firewall.markChanged();
    while (!signal.aborted) {
      const waitMs = this.#checks.dueMs - clock.nowMs();
      const lookMs = this.#checks.lookDueMs - clock.nowMs();
      if (this.#firewall.isDue)
        await this.#withRetry(() => this.#firewall.repair(this.#applied), signal);
      else if (waitMs <= 0) await this.#withRetry(() => this.#checkDrift(), signal);
      else if (this.#isDue()) await this.#withRetry(() => this.#applyPending(), signal);
      else if (lookMs <= 0) await this.#lookAtTasks();
      else await this.#waitForRequest(Math.min(waitMs, lookMs), signal);
    }
    this.#retry?.cancel();
    this.#resets.stop();
    await Promise.all([watchingHost, monitoring, this.#firewall.stop()]);
    this.#overlay.closeIdle();
    this.#ingress.closeIdle();
    this.#addresses.closeIdle();
  }

  /** Clears the desired state before the host leaves the cluster. The loop must have ended. */
  clearDesired(): void {
    this.#desired = undefined;
  }

  /** Removes everything that was configured on this host. The loop must have ended. */
  async removeAll(): Promise<void> {
    const desired = this.#desired ?? (await this.#file.read());
    this.#desired = undefined;
    if (desired !== undefined) {
      await this.#options.dnsServer.remove();
      await this.#ingress.remove();
      await this.#overlay.remove(desired.networks);
    }
    await rm(this.#options.folder, { recursive: true, force: true });
  }

  async describe(): Promise<NetworkDescription> {
    const { spentKey } = this.#overlay;
    const routes = await this.#routes.describe();
    const fault = this.#failures.ofPasses.fault;
    const firewallFault = this.#firewall.fault ?? this.#failures.ofChecks.fault;
    return {
      ...routes,
      ...(spentKey !== undefined && { SpentKey: spentKey }),
      Encryption: this.#encryption.description,
      LookupOrder: true,
      ...(fault && { Fault: fault }),
      ...(firewallFault && { FirewallFault: firewallFault }),
    };
  }

  reportEngineFirewall(refusal: string | undefined): void {
    this.#firewall.reportEngine(refusal);
  }

  waitForDescriptionChange(signal: AbortSignal): Promise<void> {
    return this.#routes.waitForChange(signal);
  }

  networkIds(): ReadonlySet<string> {
    return new Set(this.#desired?.networks.map(({ networkId }) => networkId));
  }

  prepare(
    task: { readonly taskId: TaskId; readonly networkIds: readonly string[] },
    names: TaskDnsConfig,
    signal: AbortSignal,
  ): Promise<TaskNetwork> {
    return this.#passes.until(
      () => this.#tasks.prepare(this.#applied, task, names),
      `the networks of task ${task.taskId} are not set up yet`,
      signal,
    );
  }

  declarationOf(networkId: string, signal: AbortSignal): Promise<NetworkDeclaration> {
    return this.#passes.until(
      () => this.#tasks.declarationOf(this.#applied, networkId),
      `network ${networkId} is not set up yet`,
      signal,
    );
  }

  async waitUntilProgrammed(taskId: TaskId, pid: number, signal: AbortSignal): Promise<void> {
    if (this.#tasks.started(taskId, pid) === "new") {
      this.#requestPass();
      await this.#tasks.recordProcess(taskId, pid);
    }
    // The namespace of a process that has ended is gone, and never programmed.
    while (this.#tasks.isAwaitingProgramming(taskId) && existsSync(namespaceOf(pid))) {
      signal.throwIfAborted();
      await this.#passes.next(signal);
    }
  }

  taskEnded(taskId: TaskId): void {
    this.#tasks.ended(taskId);
    this.#requestPass(); // the DNS server's sockets keep the namespace alive
  }

  async removeTask(taskId: TaskId): Promise<void> {
    if ((await this.#tasks.release(taskId)) === "unknown") return;
    this.#requestPass();
  }

  async #restore(): Promise<void> {
    const last = await this.#file.read();
    this.#desired ??= last; // unless a newer state arrived meanwhile
    await this.#tasks.restore();
  }

  /** Failures are retried with backoff, and with a full pass. */
  async #withRetry(act: () => Promise<void>, signal: AbortSignal): Promise<void> {
    const delayMs = await this.#failures.attempt(act);
    if (delayMs === undefined) return;
    this.#isPassDue = true;
    this.#checks.hintHost();
    await pause(this.#options.clock, delayMs, signal);
  }

  /** A function, because the value changes during awaits. */
  #isDue(): boolean {
    return this.#isPassDue;
  }

  async #applyPending(): Promise<void> {
    if (!this.#isPassDue) return;
    this.#isPassDue = false;
    await this.#pass();
  }

  async #pass(): Promise<void> {
    const node = this.#desired;
    if (node === undefined) return;
    const { clock, measurements } = this.#options;
    const startMs = clock.nowMs();
    await this.#failures.ofPasses.judge(this.#program(node));
    measurements?.networkPasses.observe((clock.nowMs() - startMs) / SECOND_MS);
    this.#applied = node;
    this.#encryption.observe(node);
    this.#onApplied.get(node)?.();
    this.#onApplied.delete(node);
    this.#resets.observe(node);
    await this.#ingress.applyDeferred(node, [...this.#addresses.pids().values()]);
    this.#passes.passEnded();
    await this.#addresses.applyDeferred();
    this.#retry?.cancel();
    if (!this.#tasks.isIncomplete) return;
    this.#retry = this.#options.clock.after(NAMESPACE_RETRY_MS, () => this.#requestPass());
  }

  async #program(node: NodeNetworks): Promise<void> {
    if (this.#applied === undefined) await this.#recover(node);
    else await this.#overlay.apply(node);
    const applying = Promise.all([this.#addresses.apply(node), this.#ingress.apply(node)]);
    const names = networkNames(node); // computed while the kernel is being programmed
    // Names last: a name must resolve only to addresses that work.
    const [programmed] = await applying;
    this.#tasks.setProgrammed(programmed);
    const ofTasks = dnsState(node, this.#tasks.dnsClients(), names);
    const state = withRouterNames(ofTasks, node, this.#routerChoice);
    await this.#options.dnsServer.apply({ ...state, ipv6Ports: this.#ingress.ipv6Ports(node) });
  }

  /** Repairs what changed while the daemon was not running. */
  async #recover(node: NodeNetworks): Promise<void> {
    const repairs = await this.#overlay.repair(node);
    // A recreated bridge has lost its ports.
    if (repairs.length > 0) await reattachVeths(this.#options.kernel, node, this.#addresses.pids());
  }

  async #lookAtTasks(): Promise<void> {
    this.#checks.looked(this.#options.clock.nowMs(), await this.#addresses.changedTasks());
  }

  async #checkDrift(): Promise<void> {
    await this.#applyPending();
    const first = this.#applied;
    if (first === undefined) return;
    const { host, taskIds } = this.#checks.takeDue(
      this.#options.clock.nowMs(),
      this.#tasks.running(),
    );
    const context = {
      applied: () => this.#applied ?? first,
      applyPending: () => this.#applyPending(),
    };
    if (host === "due") await this.#failures.ofChecks.judge(this.#driftRepair.repairHost(context));
    if (host === "unmonitored") await this.#driftRepair.repairUnmonitored(context);
    if (this.#overlay.spentKey !== undefined) this.#routes.markChanged();
    const repaired = await this.#driftRepair.repairTasks(taskIds, context);
    for (const taskId of repaired) this.#tasks.repaired(taskId);
    if (repaired.length > 0) this.#requestPass();
  }

  #requestPass(): void {
    this.#isPassDue = true;
    this.#requests.wake();
  }

  /** Waits until a pass is requested, the limit is over, or `signal` aborts. */
  #waitForRequest(limitMs: number, signal: AbortSignal): Promise<void> {
    return this.#requests.waitAtMost(this.#options.clock, limitMs, signal);
  }
}
