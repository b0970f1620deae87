/**
 * Asks nodes what they and their tasks use. However many users watch, a node is asked once a second at
 * most.
 */
import { request } from "node:http";
import { text } from "node:stream/consumers";

import { type NodeReport, USAGE_PATH } from "../../../../shared/docker-api/cluster-usage.js";
import { ClusterError, UnavailableError } from "../../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../../shared/model/ids.js";
import type { Clock } from "../../../../shared/ports/clock.js";
import type { Tunnels } from "./tunnels.js";

/** The time is shorter than the period in which consoles are drawn. */
const CACHED_MS = 900;
/** A console is not held up by one slow node. */
const TIMEOUT_MS = 3_000;

interface CachedReport {
  readonly atMs: number;
  readonly report: Promise<NodeReport>;
}

export class UsageReader {
  readonly #tunnels: Pick<Tunnels, "open">;
  readonly #clock: Clock;
  readonly #reports = new Map<NodeId, CachedReport>();

  constructor(tunnels: Pick<Tunnels, "open">, clock: Clock) {
    this.#tunnels = tunnels;
    this.#clock = clock;
  }

  /** @throws ClusterError the node cannot be asked, or its engine does not answer */
  async read(nodeId: NodeId): Promise<NodeReport> {
    const nowMs = this.#clock.nowMs();
    for (const [id, { atMs }] of this.#reports)
      if (nowMs - atMs > CACHED_MS) this.#reports.delete(id);
    const cached = this.#reports.get(nodeId);
    if (cached !== undefined) return await cached.report;
    const report = this.#request(nodeId);
    this.#reports.set(nodeId, { atMs: nowMs, report });
    return await report;
  }

  async #request(nodeId: NodeId): Promise<NodeReport> {
    const socket = await this.#tunnels.open(nodeId);
    const timer = this.#clock.after(TIMEOUT_MS, () => {
      socket.destroy(new UnavailableError(`no answer within ${TIMEOUT_MS} ms`));
    });
    try {
      const [status, body] = await new Promise<readonly [number, string]>((resolve, reject) => {
        request({ createConnection: () => socket, path: USAGE_PATH }, (response) => {
          text(response).then((all) => resolve([response.statusCode ?? 500, all]), reject);
        })
          .on("error", reject)
          .end();
      });
      const answer = JSON.parse(body) as NodeReport & { readonly message?: string };
      if (status === 200) return answer;
      throw new UnavailableError(answer.message ?? `status ${status}`);
    } catch (cause) {
      if (cause instanceof ClusterError) throw cause;
      throw new UnavailableError((cause as Error).message, { cause });
    } finally {
      timer.cancel();
      socket.destroy();
    }
  }
}
