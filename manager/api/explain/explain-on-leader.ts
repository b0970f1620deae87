/** Answers a read that needs the leader's memory. */
import type { FastifyRequest } from "fastify";

import type { ExplainContext } from "../../orchestration/explain/core/explain-service.js";
import { dryRunInput } from "../../orchestration/explain/dry-run-input.js";
import type { StoreView } from "../../store/core/view.js";
import { type ApiContext, readCommitted } from "../api-context.js";
import { forward, isForwarded } from "../forwarding.js";
import { RawResponse } from "../route.js";

type Explain<T> = (
  view: StoreView,
  input: ExplainContext,
  from: { readonly FromLeader: boolean },
) => T;

/**
 * Only the leader has the in-memory state that timing depends on, such as how long a node has been
 * down, so a follower forwards the request if there is a leader.
 */
export async function explainOnLeader<T>(
  request: FastifyRequest,
  context: ApiContext,
  explain: Explain<T>,
): Promise<T | RawResponse> {
  const isLeader = context.host.manager().raftStatus().role === "leader";
  if (!isLeader && !isForwarded(request)) {
    const answer = await forward(request, context).catch((error: unknown) => {
      context.logger.debug({ error }, "the leader cannot be asked");
      return undefined;
    });
    if (answer !== undefined) {
      return new RawResponse(answer);
    }
  }
  return await readCommitted(context, (view, manager) =>
    explain(view, dryRunInput(context, manager), { FromLeader: isLeader }),
  );
}
