/**
 * `/skep/v1/overview…`. It shows this manager's own copy of the state, without asking the leader,
 * so that it goes on during an election and without a quorum.
 */
import { once } from "node:events";
import type { ServerResponse } from "node:http";

import type { FastifyInstance } from "fastify";

import type { LineOf } from "../../../shared/docker-api/api-routes.js";
import type { Clock } from "../../../shared/ports/clock.js";
import { clientOf } from "../access/api-client.js";
import type { ApiContext } from "../api-context.js";
import type { ApiManager } from "../api-host.js";
import { queryFlag } from "../request-input.js";
import { serve } from "../route-handler.js";
import { summarizeStacks } from "./core/stack-summaries.js";
import { UnsentObjects } from "./core/unsent-objects.js";
import { summarizeHost } from "./host-summaries.js";

/** Changes within this time are sent together. */
const COLLECT_MS = 100;
/** An update is sent even without changes, for Raft's state, and so that a client notices a hang. */
const REPEAT_MS = 1_000;
/** A client that reads nothing for this long is disconnected. */
const READ_LIMIT_MS = 30_000;

interface OverviewRequest {
  readonly manager: ApiManager;
  readonly role: string;
  readonly follow: boolean;
  readonly clock: Clock;
}

export function serveOverview(app: FastifyInstance, { clock, host, logger }: ApiContext): void {
  serve(app, "GET /skep/v1/overview/hosts", () => {
    const manager = host.manager();
    const nodes = manager.store.committed.nodes();
    return Promise.all(nodes.map((node) => summarizeHost(manager, node, clock)));
  });

  serve(app, "GET /skep/v1/overview/stacks", () => summarizeStacks(host.manager().store.committed));

  serve(app, "GET /skep/v1/overview", async (request, reply) => {
    const manager = host.manager();
    const follow = queryFlag(request, "follow") && request.method === "GET";
    const { role } = clientOf(request);
    reply.hijack();
    const response = reply.raw;
    if (response.destroyed) return;
    const closed = new AbortController();
    response.once("close", () => closed.abort());
    const unfollow = manager.events.follow({
      onEvents: () => undefined,
      onEnd: () => closed.abort(),
    });
    try {
      await sendUpdates(response, { manager, role, follow, clock }, closed.signal);
      response.end();
    } catch (error) {
      if (!closed.signal.aborted) logger.error({ error }, "sending the overview failed");
      response.destroy();
    } finally {
      unfollow();
    }
  });
}

async function sendUpdates(
  response: ServerResponse,
  { clock, follow, manager, role }: OverviewRequest,
  signal: AbortSignal,
): Promise<void> {
  const { store } = manager;
  const unsent = new UnsentObjects(store.committed);
  const watch = store.watch(({ events }) => events.forEach((event) => unsent.observe(event)));
  response.writeHead(200, { "content-type": "application/x-ndjson" });
  try {
    for (;;) {
      const objects = unsent.take(store.committed);
      const update: LineOf<"GET /skep/v1/overview"> = {
        Role: role,
        Raft: manager.raftStatus(),
        ...objects,
      };
      if (!response.write(`${JSON.stringify(update)}\n`)) {
        const limit = clock.after(READ_LIMIT_MS, () => response.destroy());
        await once(response, "drain", { signal }).finally(() => limit.cancel());
      }
      if (!update.More && !follow) return;
      const repeatAtMs = clock.nowMs() + REPEAT_MS;
      do await clock.sleep(update.More ? 0 : COLLECT_MS, signal);
      while (unsent.isEmpty && clock.nowMs() < repeatAtMs);
    }
  } finally {
    watch.close();
  }
}
