/**
 * Finds out whether the host of a silent node still works: it sends probes to witnesses, and passes
 * their verdicts to the liveness of this term.
 */
import type { NodeId } from "../../../shared/model/ids.js";
import type { ProbeResult } from "../../../shared/model/probe.js";
import type { Clock } from "../../../shared/ports/clock.js";
import { CLUSTER_PORT, formatHostPort } from "../../../shared/rpc/host-port.js";
import type { StoreReader } from "../../store/store-access.js";
import type { AgentConnection } from "../agent-connection.js";
import type { Hello } from "../handshake.js";
import type { Liveness } from "./core/liveness.js";
import { type ProbedNode, type Verdict, Witnesses } from "./core/witnesses.js";

/** With a single silent node, the fault is as likely that node's as the leader's. */
const SILENT_IF_ISOLATED = 2;
/** Interval of planning once every node has had its turn without a probe. */
const IDLE_PERIOD_MS = 5_000;

export interface NodeProberOptions {
  /** The node id of this manager. */
  readonly nodeId: NodeId;
  readonly store: StoreReader;
  readonly clock: Clock;
  readonly liveness: Liveness;
  readonly sessions: ReadonlyMap<NodeId, Pick<AgentConnection, "send">>;
  /** Whether the host at this address works. Absent where hosts are simulated. */
  readonly answers?: (address: string) => Promise<boolean>;
}

export class NodeProber {
  readonly #options: NodeProberOptions;
  readonly #witnesses = new Witnesses();
  /** The ports of the nodes that accepted probes in their last session. */
  readonly #ports = new Map<NodeId, number>();
  /** Plans in a row without a suspect, a probe or a new session. */
  #idlePlans = 0;
  #lastPlanMs = 0;
  readonly #askedManagers = new Set<NodeId>();

  constructor(options: NodeProberOptions) {
    this.#options = options;
  }

  sessionStarted(nodeId: NodeId, { probePort, silentManager }: Hello): void {
    const { liveness, store } = this.#options;
    this.#idlePlans = 0;
    if (probePort === undefined) this.#ports.delete(nodeId);
    else this.#ports.set(nodeId, probePort);
    if (silentManager === undefined) return;
    const silent = store.committed
      .nodes()
      .find(({ manager }) => manager?.address === silentManager);
    if (silent !== undefined) liveness.reportedSilent(silent.id);
  }

  remove(nodeId: NodeId): void {
    this.#ports.delete(nodeId);
    this.#witnesses.remove(nodeId);
  }

  /**
   * Recognizes managers whose daemon restarts. A new leader never had a session with them, so only
   * their port tells a restarting daemon from a lost host. Each has one question open at a time.
   */
  askMissingManagers(): void {
    const { clock, liveness, answers, store } = this.#options;
    if (answers === undefined) return;
    for (const nodeId of liveness.missing(clock.nowMs())) {
      const address = store.committed.node(nodeId)?.manager?.address;
      if (!address || this.#askedManagers.has(nodeId)) continue;
      this.#askedManagers.add(nodeId);
      void answers(address).then((isUp) => {
        this.#askedManagers.delete(nodeId);
        if (isUp) liveness.daemonRestarts(nodeId);
      });
    }
  }

  /** Called after every liveness check. */
  sendProbes(): void {
    const { clock, liveness, sessions } = this.#options;
    const nowMs = clock.nowMs();
    const { suspects } = liveness;
    if (suspects.length > 0) this.#idlePlans = 0;
    if (this.#idlePlans > sessions.size && nowMs - this.#lastPlanMs < IDLE_PERIOD_MS) return;
    this.#lastPlanMs = nowMs;
    const fresh = [...sessions.keys()].filter((id) => liveness.contactOf(id, nowMs) === "fresh");
    if (this.#isIsolated(suspects, fresh)) liveness.leaderIsolated(nowMs);
    const working = this.#describe(fresh.filter((id) => this.#ports.has(id)));
    const orders = this.#witnesses.plan(this.#describe(suspects), working, nowMs);
    this.#idlePlans = orders.length + suspects.length === 0 ? this.#idlePlans + 1 : 0;
    for (const { witness, probe } of orders)
      sessions.get(witness)?.send({ kind: "probe", ...probe });
  }

  /** @returns undefined if the answers so far allow no verdict */
  answered(witness: NodeId, result: ProbeResult): Verdict | undefined {
    const { clock, liveness } = this.#options;
    const verdict = this.#witnesses.answered(witness, result);
    if (verdict !== undefined) liveness.probed(result.nodeId, verdict, clock.nowMs());
    return verdict;
  }

  /** Where other nodes reach the node. A worker that has not connected in this term is expected at the port that it has described. */
  locate(nodeId: NodeId): ProbedNode | undefined {
    const { description, manager, status } = this.#options.store.committed.node(nodeId) ?? {};
    if (manager?.address) return { nodeId, address: manager.address, role: "manager" };
    if (!status?.address) return undefined;
    const port = this.#ports.get(nodeId) ?? description?.Pool?.Port ?? CLUSTER_PORT;
    return { nodeId, address: formatHostPort({ host: status.address, port }), role: "worker" };
  }

  #isIsolated(suspects: readonly NodeId[], fresh: readonly NodeId[]): boolean {
    const { liveness, nodeId } = this.#options;
    const isOther = (id: NodeId): boolean => id !== nodeId;
    const silent = suspects.filter(
      (id) => isOther(id) && this.#ports.has(id) && !liveness.isRestarting(id),
    );
    return silent.length >= SILENT_IF_ISOLATED && !fresh.some(isOther);
  }

  #describe(nodeIds: readonly NodeId[]): readonly ProbedNode[] {
    return nodeIds.map((nodeId) => this.locate(nodeId)).filter((node) => node !== undefined);
  }
}
