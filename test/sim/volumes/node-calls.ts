/**
 * The calls of one leader to its nodes. They take time, fail, lose their answers, and break with the
 * connection. A node notices late that a call has broken, so the call may still have its effect.
 */
import { FailedPreconditionError, UnavailableError } from "../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../shared/model/ids.js";
import type { SimCluster } from "../cluster/sim-cluster.js";
import type { Term } from "../cluster/sim-manager.js";
import type { VolumeHost } from "./volume-host.js";

export interface CallConditions {
  failedPercent: number;
  lostAnswersPercent: number;
  /** The longest time that a transfer of content takes. */
  transferMs: number;
}

export interface CallContext {
  readonly cluster: SimCluster;
  readonly hosts: readonly VolumeHost[];
  readonly conditions: CallConditions;
  log(line: string): void;
}

/** A call as its node sees it. Each method throws if the call has broken. */
export interface Call {
  readonly host: VolumeHost;
  /** Another host, on which the call depends from now on. */
  involve(nodeId: NodeId): VolumeHost;
  wait(ms: number): Promise<void>;
  transfer(): Promise<void>;
}

export const GOOD_CONDITIONS: Readonly<CallConditions> = {
  failedPercent: 0,
  lostAnswersPercent: 0,
  transferMs: 1_500,
};

const LATENCY_MS = 100;
/** A node notices within this time that a call has broken. */
const NOTICE_MS = 500;

export class NodeCalls {
  readonly #context: CallContext;
  readonly #manager: string;
  readonly #term: Term;

  constructor(context: CallContext, manager: string, term: Term) {
    this.#context = context;
    this.#manager = manager;
    this.#term = term;
  }

  /** @param what describes the call in the trace */
  run<T>(
    nodeId: NodeId,
    what: string,
    signal: AbortSignal,
    work: (call: Call) => Promise<T> | T,
  ): Promise<T> {
    const log = (result: string): void => this.#context.log(`${nodeId}: ${what}: ${result}`);
    return new Promise((resolve, reject) => {
      signal.throwIfAborted();
      const abort = (): void => reject(signal.reason as Error);
      signal.addEventListener("abort", abort);
      const ended = this.#serve(nodeId, signal, work);
      ended.then(
        () => log("done"),
        (error: unknown) => log(String(error)),
      );
      void this.#term.clock
        .deliver(ended)
        .then(resolve, reject)
        .finally(() => signal.removeEventListener("abort", abort));
    });
  }

  /** As a helper service does, which fails once its node is down. */
  async waitForNode(nodeId: NodeId, signal: AbortSignal): Promise<void> {
    const { cluster, hosts } = this.#context;
    const isReached = (): boolean =>
      hosts.some((host) => host.worker.nodeId === nodeId && this.#reaches(host));
    while (!isReached() && (cluster.view.node(nodeId)?.status.state ?? "down") !== "down")
      await this.#term.clock.sleep(NOTICE_MS, signal);
  }

  async #serve<T>(
    nodeId: NodeId,
    signal: AbortSignal,
    work: (call: Call) => Promise<T> | T,
  ): Promise<T> {
    const { conditions } = this.#context;
    const { random } = this.#term;
    const call = this.#open(nodeId, signal);
    await call.wait(1 + random.below(LATENCY_MS));
    if (random.below(100) < conditions.failedPercent)
      throw new FailedPreconditionError("simulated: it has failed");
    const result = await work(call);
    await call.wait(1 + random.below(LATENCY_MS));
    if (random.below(100) < conditions.lostAnswersPercent)
      throw new UnavailableError("simulated: the answer was lost");
    return result;
  }

  #open(nodeId: NodeId, signal: AbortSignal): Call {
    const { cluster, conditions, hosts } = this.#context;
    const processes = new Map<VolumeHost, unknown>();
    const involve = (id: NodeId): VolumeHost => {
      const host = hosts.find(({ worker }) => worker.nodeId === id);
      if (host === undefined || !this.#reaches(host))
        throw new UnavailableError(`node ${id} is not connected`);
      processes.set(host, host.worker.process);
      return host;
    };
    const wait = async (ms: number): Promise<void> => {
      for (let leftMs = ms; leftMs > 0; leftMs -= NOTICE_MS) {
        if (signal.aborted || ![...processes.keys()].every((host) => this.#reaches(host)))
          throw new UnavailableError("the connection has closed");
        await cluster.clock.sleep(Math.min(leftMs, NOTICE_MS), new AbortController().signal);
        if ([...processes].some(([{ worker }, process]) => worker.process !== process))
          throw new UnavailableError("the node's daemon has ended");
      }
    };
    const transfer = (): Promise<void> => wait(1 + this.#term.random.below(conditions.transferMs));
    return { host: involve(nodeId), involve, wait, transfer };
  }

  #reaches({ worker: { engine, name, process, state } }: VolumeHost): boolean {
    if (this.#term.clock.state === "dead" || process?.state !== "awake") return false;
    if (state.kind !== "connected" || state.address !== this.#manager) return false;
    return (
      engine.availability === "there" && this.#context.cluster.network.isOpen(name, this.#manager)
    );
  }
}
