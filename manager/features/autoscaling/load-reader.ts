/** Asks nodes for the load of their tasks. All autoscaled services share a node's report of each second. */
import { abortable, childController } from "../../../shared/async/signals.js";
import { SECOND_MS } from "../../../shared/core/time.js";
import { isBug } from "../../../shared/errors/bugs.js";
import { UnavailableError } from "../../../shared/errors/cluster-error.js";
import {
  LOAD_COMMAND_LIMIT_MS,
  type LoadCommandRequest,
  type LoadCommandResult,
  NODE_LOAD_COMMAND_PATH,
  NODE_LOAD_PATH,
  type NodeLoadReport,
  type NodeLoadRequest,
} from "../../../shared/features/autoscaling/node-load.js";
import type { NodeId } from "../../../shared/model/ids.js";
import { callEngine, type ExecOptions } from "../../dispatcher/node-access/tunnels/task-exec.js";
import type { StoreAccess } from "../../store/store-access.js";
import { type NodeAnswer, tasksWithCpuTarget } from "./core/measurement.js";
import type { ServingTask } from "./core/serving-tasks.js";

/** A node that does not answer causes a result that says so, and no exception. */
export interface LoadSource {
  readNode(nodeId: NodeId, signal: AbortSignal): Promise<NodeAnswer>;
  runCommand(
    task: ServingTask,
    command: readonly string[],
    signal: AbortSignal,
  ): Promise<LoadCommandResult>;
}

interface LoadReaderOptions extends Omit<ExecOptions, "signal"> {
  readonly store: Pick<StoreAccess, "committed">;
}

interface Question {
  readonly path: string;
  readonly body: NodeLoadRequest | LoadCommandRequest;
  readonly limitMs: number;
}

/** This is shorter than the time between two measurements of one service, so that each gets a new report. */
const SHARED_MS = 0.7 * SECOND_MS;
const ANSWER_LIMIT_MS = 3 * SECOND_MS;

export class LoadReader implements LoadSource {
  readonly #options: LoadReaderOptions;
  readonly #answers = new Map<NodeId, { askedMs: number; answer: Promise<NodeAnswer> }>();

  constructor(options: LoadReaderOptions) {
    this.#options = options;
  }

  readNode(nodeId: NodeId, signal: AbortSignal): Promise<NodeAnswer> {
    const askedMs = this.#options.clock.nowMs();
    const shared = this.#answers.get(nodeId);
    if (shared !== undefined && askedMs - shared.askedMs < SHARED_MS) return shared.answer;
    const body = { CpuOf: tasksWithCpuTarget(this.#options.store.committed, nodeId) };
    const question = { path: NODE_LOAD_PATH, body, limitMs: ANSWER_LIMIT_MS };
    const answer = this.#ask<NodeLoadReport>(nodeId, question, signal);
    this.#answers.set(nodeId, { askedMs, answer });
    return answer;
  }

  async runCommand(
    { id, nodeId }: ServingTask,
    command: readonly string[],
    signal: AbortSignal,
  ): Promise<LoadCommandResult> {
    const question = {
      path: NODE_LOAD_COMMAND_PATH,
      body: { TaskID: id, Command: command },
      limitMs: LOAD_COMMAND_LIMIT_MS + ANSWER_LIMIT_MS,
    };
    const result = await this.#ask<LoadCommandResult>(nodeId, question, signal);
    return "error" in result ? { Failure: `the command could not run (${result.error})` } : result;
  }

  async #ask<T>(
    nodeId: NodeId,
    { body, limitMs, path }: Question,
    signal: AbortSignal,
  ): Promise<T | { readonly error: string }> {
    using limited = childController(signal);
    const timer = this.#options.clock.after(limitMs, () => {
      limited.abort(new UnavailableError(`no answer within ${limitMs / SECOND_MS}s`));
    });
    try {
      const options = { ...this.#options, signal: limited.signal };
      return await abortable(callEngine<T>(options, nodeId, path, body), limited.signal);
    } catch (error) {
      if (isBug(error)) throw error;
      return { error: (error as Error).message };
    } finally {
      timer.cancel();
    }
  }
}
