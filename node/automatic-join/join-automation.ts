/**
 * `skepd --join-from`, while the daemon runs: brings this host into its cluster, and on managers
 * publishes how others can join.
 */
import type { NodeRole } from "../../shared/model/node.js";
import type { NodeLifecycle } from "../lifecycle/node-lifecycle.js";
import { type AutomaticJoinOptions, joinAutomatically } from "./automatic-join.js";
import { JoinPublisher } from "./join-publisher.js";
import type { JoinSource } from "./sources/join-source.js";

export interface AutomaticJoin {
  readonly source: JoinSource;
  readonly role: NodeRole;
}

export interface JoinAutomationOptions extends Omit<AutomaticJoinOptions, "swarm"> {
  readonly lifecycle: NodeLifecycle;
  readonly onFatal: (error: unknown) => void;
}

export class JoinAutomation {
  readonly #stopping = new AbortController();
  readonly #running: Promise<void>;

  constructor(options: JoinAutomationOptions) {
    const { signal } = this.#stopping;
    this.#running = run(options, signal).catch((error: unknown) => {
      if (!signal.aborted) options.onFatal(error);
    });
  }

  /** Resolves once all work has ended. */
  async close(): Promise<void> {
    this.#stopping.abort(new Error("skepd is shutting down"));
    await this.#running;
  }
}

async function run(options: JoinAutomationOptions, signal: AbortSignal): Promise<void> {
  const { lifecycle, role } = options;
  await joinAutomatically({ ...options, swarm: lifecycle }, signal);
  // A worker may be unable to write to the source, even if it was promoted.
  if (role === "worker") return;
  const publisher = new JoinPublisher({
    ...options,
    manager: () => lifecycle.node?.manager,
    nodeId: () => lifecycle.node?.identity.node.nodeId,
  });
  await publisher.run(signal);
}
