/**
 * Removes what a node runs in its former engine, after a restart with another `--engine`: the new
 * one cannot take over these tasks, and the managers replace them.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";

import { pause } from "../../shared/async/signals.js";
import type { AgentStorage } from "../../worker/agent/agent-storage.js";
import { TaskDb } from "../../worker/agent/task-db.js";
import { unavailable } from "../../worker/network/core/network-capability.js";
import { lockHostNetwork } from "../../worker/network/host-network-lock.js";
import type { EngineKind } from "../data-folder/node-settings.js";
import { Worker } from "./worker.js";
import type { WorkerOptions } from "./worker-options.js";

const RETRY_MS = 10_000;

export interface FormerEngineOptions extends Omit<WorkerOptions, "storage" | "network"> {
  /** The engine that the node used before `--engine` was changed. */
  readonly engine: EngineKind;
  /** Called once nothing is left in the former engine. */
  readonly onRemoved: () => Promise<void>;
}

export class FormerEngine {
  readonly #options: FormerEngineOptions;
  #hasFailed = false;

  constructor(options: FormerEngineOptions) {
    this.#options = options;
  }

  /**
   * Stops and removes the tasks, then the networks.
   * @returns `failed` if the engine does not respond or refuses, or `signal` aborts.
   */
  async remove(signal: AbortSignal): Promise<"removed" | "failed"> {
    const { dataDir, engine, logger, onRemoved } = this.#options;
    // Only the daemon that manages this host's networks may remove them.
    const hasNetworks = engine === "docker" && existsSync(join(dataDir, "network"));
    const lock = hasNetworks ? await lockHostNetwork() : undefined;
    try {
      const network = lock ? ({ kind: "available" } as const) : unavailable("not in use");
      const worker = new Worker({ ...this.#options, network, storage: this.#storage() });
      // The fence stays, because it belongs to the worker of the new engine.
      await worker.removeTasks("requested", signal);
    } catch (error) {
      // This includes a refusal, which must not stop the node, whose new engine works.
      const level = this.#hasFailed ? "debug" : "warn";
      this.#hasFailed = true;
      logger[level]({ engine, error }, "cannot remove the tasks of the former engine; retrying");
      return "failed";
    } finally {
      lock?.release();
    }
    logger.warn({ engine }, "removed this node's tasks from the former engine");
    await onRemoved();
    return "removed";
  }

  /**
   * Keeps trying to remove what the node left in the former engine, until it succeeds or `signal`
   * aborts.
   */
  async removeWhenAvailable(signal: AbortSignal): Promise<void> {
    do {
      await pause(this.#options.clock, RETRY_MS, signal);
      if (signal.aborted) return;
    } while ((await this.remove(signal)) === "failed");
  }

  /** The node stays in its cluster, so the agent's memory is kept. */
  #storage(): AgentStorage {
    const { clock, dataDir, logger } = this.#options;
    const db = new TaskDb({ folder: join(dataDir, "worker"), clock, logger });
    return {
      read: () => db.read(),
      saveAssignments: (assignments) => db.saveAssignments(assignments),
      saveStatuses: (statuses) => {
        db.saveStatuses(statuses);
      },
      flush: () => db.flush(),
      clear: () => Promise.resolve(),
    };
  }
}
