/**
 * `GET /skep/v1/drill` predicts the loss of nodes, and `POST /skep/v1/nodes/:id/isolate` tries it out.
 * Extensions to Docker's API.
 */
import { type IncomingMessage, request as httpRequest } from "node:http";
import { text } from "node:stream/consumers";

import { IsolationRequest, NODE_ISOLATION_PATH } from "../../../shared/docker-api/drill.js";
import { FailedPreconditionError, UnavailableError } from "../../../shared/errors/cluster-error.js";
import { type Node, nodeHostname } from "../../../shared/model/node.js";
import { writerFor } from "../../api/access/client-writer.js";
import { perServer, readCommitted } from "../../api/api-context.js";
import type { ApiManager } from "../../api/api-host.js";
import { findNode } from "../../api/lookup/core/find-object.js";
import { disconnection, pathId, queryList, queryText, readJson } from "../../api/request-input.js";
import { type Route, route } from "../../api/route.js";
import { cancelIsolation, planIsolation } from "./core/plan-isolation.js";
import { Predictor } from "./predictor.js";

/** The agent only runs `nft`, and a follower waits little longer for a forwarded request. */
const AGENT_TIMEOUT_MS = 4_000;

const predictorOf = perServer((context) => new Predictor(context));

export const drillRoutes: readonly Route[] = [
  route("GET /skep/v1/drill", {
    summary: "What the loss of nodes would do: `?node=N&label=zone`",
    role: "viewer",
    handle: async (request, context, reply) => {
      const selection = { nodes: queryList(request, "node"), label: queryText(request, "label") };
      return await predictorOf(context).losses(selection, disconnection(reply));
    },
  }),

  route("GET /skep/v1/drill/stacks", {
    summary: "The verdict of each stack, as the dashboard shows it",
    isInternal: true,
    role: "viewer",
    handle: (_request, context, reply) => predictorOf(context).survey(disconnection(reply)),
  }),

  route("POST /skep/v1/nodes/:id/isolate/plan", {
    summary: "Check that a live drill is possible; body as for the drill",
    role: "admin",
    body: IsolationRequest,
    handle: async (request, context, reply) => {
      const sent = readJson(request);
      const node = await readCommitted(context, (view, manager) => {
        const found = findNode(view, pathId(request));
        const { members } = manager.raftStatus();
        planIsolation(view, found, sent, { members, atMs: context.clock.wallMs() });
        return found;
      });
      const refusal = await askAgent(context.host.manager(), node, "/plan", sent);
      if (refusal !== undefined) throw refusal;
      reply.code(204);
    },
  }),

  // A follower cannot write, so it forwards the request to the leader.
  route("POST /skep/v1/nodes/:id/isolate", {
    summary:
      'Begin [a live drill](../reference/drill.md#a-live-drill); body `{"Duration": NANOSECONDS}`',
    role: "admin",
    audit: "request",
    body: IsolationRequest,
    handle: async (request, context, reply) => {
      const sent = readJson(request);
      const manager = context.host.manager();
      const writer = writerFor(request, context);
      const node = await writer.update((tx) => {
        const found = findNode(tx.view, pathId(request));
        const { members } = manager.raftStatus();
        tx.apply(planIsolation(tx.view, found, sent, { members, atMs: tx.atMs }));
        return found;
      });
      const refusal = await askAgent(manager, node, "", sent);
      if (refusal !== undefined) {
        await writer.update((tx) => tx.apply(cancelIsolation(findNode(tx.view, node.id))));
        throw refusal;
      }
      reply.code(204);
    },
  }),
];

/**
 * @returns an error if the node is certainly not isolated
 * @throws UnavailableError the node has not answered, so it may be isolated
 */
async function askAgent(
  { tunnels }: ApiManager,
  node: Node,
  suffix: "" | "/plan",
  { IgnoreMinAvailable: _forManagers, ...body }: IsolationRequest,
): Promise<Error | undefined> {
  const name = nodeHostname(node);
  const refusal = (reason: string): Error =>
    new FailedPreconditionError(`cannot isolate ${name}: ${reason}`);
  const socket = await tunnels.open(node.id).catch((error: unknown) => error as Error);
  if (socket instanceof Error) return refusal(socket.message);
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const signal = AbortSignal.timeout(AGENT_TIMEOUT_MS);
      const path = NODE_ISOLATION_PATH + suffix;
      httpRequest({ method: "POST", path, signal, createConnection: () => socket }, resolve)
        .on("error", reject)
        .end(JSON.stringify(body));
    });
    // Earlier releases refuse the path; this one has its refusals in the body.
    if (response.statusCode !== 200)
      return refusal("its release of Skep has no drills; upgrade that host first");
    const { Refusal } = JSON.parse(await text(response)) as { readonly Refusal?: string };
    return Refusal === undefined ? undefined : refusal(Refusal);
  } catch (cause) {
    const risk = suffix === "" ? ", and may be isolated for the requested time" : "";
    throw new UnavailableError(`node ${name} has not answered${risk}`, { cause });
  } finally {
    socket.destroy();
  }
}
