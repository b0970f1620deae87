/** `/skep/v1/swarm/…`: the status of Raft and of the state, and its backup. They extend Docker's API. */
import type { FastifyInstance } from "fastify";

import {
  BACKUP_SECRETS_HEADER,
  BACKUP_TYPE,
  type RaftReport,
} from "../../../shared/docker-api/raft-report.js";
import { type ApiContext, readCommitted } from "../api-context.js";
import { forward, isForwarded } from "../forwarding.js";
import { RawResponse, serve } from "../route-handler.js";

export function serveRaft(app: FastifyInstance, context: ApiContext): void {
  serveState(app, context);
  const { host } = context;

  // Only the leader knows the replication progress of each member, so a follower forwards the
  // request if there is a leader.
  serve(app, "GET /skep/v1/swarm/raft", async (request) => {
    const manager = host.manager();
    const report = manager.raftStatus();
    if (report.role === "leader" || isForwarded(request) || !hasLeader(report)) return report;
    const answer = await forward(request, context).catch((error: unknown) => {
      context.logger.debug({ error }, "the leader cannot be asked");
      return undefined;
    });
    if (answer === undefined) return report;
    return new RawResponse(answer);
  });

  serve(app, "GET /skep/v1/swarm/backup", async (_request, reply) => {
    const backup = await readCommitted(context, (_view, manager) => manager.backup());
    const { content, hasSecrets } = backup;
    reply.headers({ [BACKUP_SECRETS_HEADER]: String(hasSecrets), "content-type": BACKUP_TYPE });
    return content;
  });
}

function hasLeader({ members }: RaftReport): boolean {
  return members.some(({ role }) => role === "leader");
}

/**
 * `GET /skep/v1/state`: the sequence number and hash of this manager's state. Managers with the
 * same sequence number must have the same hash, also after a restart.
 */
function serveState(app: FastifyInstance, context: ApiContext): void {
  serve(
    app,
    "GET /skep/v1/state",
    async () =>
      await readCommitted(context, ({ sequence }, { store }) => ({
        sequence,
        stateHash: store.stateHash(),
      })),
  );
}
