/**
 * `/skep/v1/overview…`. It shows this manager's own copy of the state, without asking the leader,
 * so that it goes on during an election and without a quorum.
 */
import { once } from "node:events";
import type { ServerResponse } from "node:http";

import type { LineOf } from "../../../shared/api-routes.js";
import type { Clock } from "../../../shared/ports/clock.js";
import { clientOf } from "../../api/access/api-client.js";
import type { ApiManager } from "../../api/api-host.js";
import { queryFlag } from "../../api/request-input.js";
import { type Route, route } from "../../api/route.js";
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

export const overviewRoutes: readonly Route[] = [
  route("GET /skep/v1/overview/hosts", {
    summary: "The hosts, for `skep status` and the dashboard's first page",
    isInternal: true,
    role: "viewer",
    handle: (_request, context) => {
      const manager = context.host.manager();
      const nodes = manager.store.committed.nodes();
      return Promise.all(nodes.map((node) => summarizeHost(manager, node, context.clock)));
    },
  }),

  route("GET /skep/v1/overview/stacks", {
    summary: "The stacks, for `skep status` and the dashboard's first page",
    isInternal: true,
    role: "viewer",
    handle: (_request, context) => summarizeStacks(context.host.manager().store.committed),
  }),

  route("GET /skep/v1/overview", {
    summary:
      "Nodes, services and tasks in short, and with `?follow=1` their changes, as JSON lines",
    isInternal: true,
    role: "viewer",
    handle: async (request, context, reply) => {
      const manager = context.host.manager();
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
        await sendUpdates(response, { manager, role, follow, clock: context.clock }, closed.signal);
        response.end();
      } catch (error) {
        if (!closed.signal.aborted) context.logger.error({ error }, "sending the overview failed");
        response.destroy();
      } finally {
        unfollow();
      }
    },
  }),
];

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
