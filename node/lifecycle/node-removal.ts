/**
 * Runs after the cluster has removed this node: stops its tasks and deletes its cluster state.
 * Retries while the engine is unavailable. After a restart, the managers report the removal again.
 */
import { EngineUnavailableError } from "../../shared/errors/engine-errors.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { ClusterNode } from "../cluster-node.js";
import { writeFormerNode } from "../data-folder/former-node.js";

/** The engine is local, so a short retry interval is cheap. */
const ENGINE_RETRY_MS = 1_000;

export interface NodeRemovalOptions {
  readonly node: ClusterNode;
  readonly dataDir: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly onDone: () => void;
  readonly onFatal: (error: unknown) => void;
}

export class NodeRemoval {
  readonly #options: NodeRemovalOptions;
  readonly #stopping = new AbortController();
  readonly #ended: Promise<void>;

  constructor(options: NodeRemovalOptions) {
    this.#options = options;
    this.#ended = this.#run(this.#stopping.signal).then(options.onDone, (error: unknown) => {
      if (!this.#stopping.signal.aborted) options.onFatal(error);
    });
  }

  /** Resolves once all work has ended. */
  async stop(): Promise<void> {
    this.#stopping.abort(new Error("stopped"));
    await this.#ended;
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { clock, dataDir, logger, node } = this.#options;
    const { nodeId } = node.identity.node;
    logger.warn({ nodeId }, "this node was removed from its cluster; stopping its tasks");
    // First, so that a crash later on still leaves the node marked as removed.
    await writeFormerNode(dataDir, { nodeId });
    for (;;) {
      try {
        await node.leave({ manner: "removed", signal });
        break;
      } catch (error) {
        if (!(error instanceof EngineUnavailableError)) throw error;
        logger.warn({ reason: error.message }, "engine unavailable; retrying");
        await clock.sleep(ENGINE_RETRY_MS, signal);
      }
    }
    logger.warn({ nodeId }, "removed the state of the former cluster");
  }
}
