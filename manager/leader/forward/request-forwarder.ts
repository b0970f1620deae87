/**
 * Forwards requests of the API to the leader. Each call has a cost on both sides, so the changes of
 * services that arrive in one turn of the event loop share one. Their request ids make it safe to
 * send all of them again.
 */
import { setImmediate as nextTurn } from "node:timers/promises";

import { assert } from "../../../shared/errors/assert.js";
import { ClusterError } from "../../../shared/errors/cluster-error.js";
import { type HttpAnswer, type HttpRequest, REQUEST, REQUESTS } from "./forward-rpc.js";
import type { LeaderClient } from "./leader-client.js";

/** A batch must fit into a message. */
const BATCH_MAX = 16;
const BATCHED_BODY_MAX = 65_536;
/** Other requests may take seconds, for which the rest of their batch would wait. */
const BATCHED_PATH = "/services/";

interface Batch {
  readonly requests: HttpRequest[];
  /** The longest timeout of the batch's requests. */
  timeoutMs: number;
  readonly answers: Promise<readonly Promise<HttpAnswer>[] | readonly HttpAnswer[]>;
}

export class RequestForwarder {
  readonly #leader: Pick<LeaderClient, "call">;
  readonly #answer: (request: HttpRequest) => Promise<HttpAnswer>;
  #open: Batch | undefined;

  /** @param answer executes a request on this manager */
  constructor(
    leader: Pick<LeaderClient, "call">,
    answer: (request: HttpRequest) => Promise<HttpAnswer>,
  ) {
    this.#leader = leader;
    this.#answer = answer;
  }

  /** @throws as `LeaderClient.call` */
  async forward(request: HttpRequest, timeoutMs: number): Promise<HttpAnswer> {
    if (!request.url.startsWith(BATCHED_PATH) || request.body.length > BATCHED_BODY_MAX)
      return await this.#sendOne(request, timeoutMs);
    const batch = this.#open ?? this.#openBatch();
    const index = batch.requests.push(request) - 1;
    batch.timeoutMs = Math.max(batch.timeoutMs, timeoutMs);
    this.#open = batch.requests.length < BATCH_MAX ? batch : undefined;
    const answer = (await batch.answers)[index];
    assert(answer !== undefined, "each request has an answer");
    return await answer;
  }

  #openBatch(): Batch {
    const answers = nextTurn().then(() => {
      if (this.#open === batch) this.#open = undefined;
      return this.#sendAll(batch);
    });
    const batch: Batch = { requests: [], timeoutMs: 0, answers };
    return batch;
  }

  async #sendAll({ requests, timeoutMs }: Batch): Batch["answers"] {
    const sendEach = (): Promise<HttpAnswer>[] =>
      requests.map((request) => this.#sendOne(request, timeoutMs));
    if (requests.length === 1) return sendEach();
    try {
      const { answers } = await this.#leader.call({
        method: REQUESTS,
        request: { requests },
        handleLocally: async () => ({ answers: await Promise.all(requests.map(this.#answer)) }),
        idempotent: "yes",
        timeoutMs,
      });
      return answers;
    } catch (error) {
      // The leader has an earlier release.
      if (error instanceof ClusterError && error.code === "unimplemented") return sendEach();
      throw error;
    }
  }

  #sendOne(request: HttpRequest, timeoutMs: number): Promise<HttpAnswer> {
    const handleLocally = (): Promise<HttpAnswer> => this.#answer(request);
    return this.#leader.call({
      method: REQUEST,
      request,
      handleLocally,
      idempotent: "yes",
      timeoutMs,
    });
  }
}
