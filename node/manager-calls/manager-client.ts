/** Calls any of the cluster's managers with the identity of this node. */
import type { RequestListener } from "node:http";

import { IMAGE_STORE } from "../../manager/features/images/memory.js";
import type { Manager } from "../../manager/manager.js";
import type { GrowingTimeout } from "../../shared/async/growing-timeout.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import { ISSUE, type IssueRequest, type IssueResponse } from "../../shared/rpc/ca-rpc.js";
import { LEAVE, SHUT_DOWN } from "../../shared/rpc/dispatcher-rpc.js";
import { RpcClient } from "../../shared/rpc/rpc-client.js";
import type { NodeIdentity } from "../identity/identity.js";
import { firstReachable } from "./first-reachable.js";

export interface ManagerClientOptions {
  readonly identity: NodeIdentity;
  /** `host:port` of the known managers, in the order in which they are tried. */
  readonly addresses: () => readonly string[];
  /** Absent on a worker. */
  readonly localManager: () => Manager | undefined;
  /** See `managerCallTimeout`. */
  readonly callTimeout: GrowingTimeout;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * The timeout is short, and applies to each manager, so that an unresponsive one does not delay
 * leaving.
 */
const LEAVE_TIMEOUT_MS = 2_000;
/** A leader that departs has only just handed over, and the next one takes no calls at first. */
const REPORT = { forMs: 2_000, everyMs: 200 };

export class ManagerClient {
  readonly #options: ManagerClientOptions;

  constructor(options: ManagerClientOptions) {
    this.#options = options;
  }

  /**
   * Resolves with the answer of the first manager that responds.
   * @throws UnavailableError, or the error that a manager returned.
   */
  async call<Answer>(ask: (client: RpcClient) => Promise<Answer>): Promise<Answer> {
    const { addresses, callTimeout, clock, identity, logger } = this.#options;
    const trust = { kind: "member", identity } as const;
    const startedMs = clock.nowMs();
    const callTimeoutMs = callTimeout.ms;
    try {
      return await firstReachable([...new Set(addresses())], logger, async (address) => {
        const client = new RpcClient({ address, trust, clock, callTimeoutMs });
        const sentMs = clock.nowMs();
        const answer = await ask(client).finally(() => client.close());
        callTimeout.succeeded(clock.nowMs() - sentMs);
        return answer;
      });
    } catch (error) {
      callTimeout.failed(clock.nowMs() - startedMs);
      throw error;
    }
  }

  /**
   * A manager issues its own certificate: with an expired one it cannot connect to other managers.
   */
  requestRenewal(request: IssueRequest): Promise<IssueResponse> {
    const { identity, localManager } = this.#options;
    return (
      localManager()?.renewCertificate(request, identity.node) ??
      this.call((client) => client.call(ISSUE, request))
    );
  }

  /** The registry of this host's manager, if that has the image. */
  ownRegistry(digest: string): RequestListener | undefined {
    const { identity, localManager } = this.#options;
    const images = localManager()?.memory.get(IMAGE_STORE);
    if (images?.holds(digest) !== true) return undefined;
    return (request, response) => images.nodes.handle(request, response, identity.node.nodeId);
  }

  /** The node is then down at once. If the report fails, the session limit has the same effect. */
  reportLeave(): Promise<void> {
    return this.#report(LEAVE, "failed to report to the managers that this node leaves");
  }

  /** The node is then down at once. If the report fails, probes find that the host is gone. */
  reportShutdown(): Promise<void> {
    return this.#report(SHUT_DOWN, "failed to report to the managers that this host shuts down");
  }

  async #report(method: typeof LEAVE, warning: string): Promise<void> {
    const { clock, logger } = this.#options;
    const endMs = clock.nowMs() + REPORT.forMs;
    for (;;) {
      try {
        await this.call((client) => client.call(method, {}, { timeoutMs: LEAVE_TIMEOUT_MS }));
        return;
      } catch (error) {
        if (clock.nowMs() >= endMs) {
          logger.warn({ error }, warning);
          return;
        }
      }
      await clock.sleep(REPORT.everyMs, new AbortController().signal);
    }
  }
}
