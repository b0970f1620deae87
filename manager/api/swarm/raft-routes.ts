/** `/skep/v1/swarm/…`: the status of Raft and of the state, and its backup. They extend Docker's API. */
import {
  BACKUP_SECRETS_HEADER,
  BACKUP_TYPE,
  type RaftReport,
} from "../../../shared/docker-api/raft-report.js";
import { readCommitted } from "../api-context.js";
import { forward, isForwarded } from "../forwarding.js";
import { RawResponse, type Route, route } from "../route.js";

export const raftRoutes: readonly Route[] = [
  // Managers with the same sequence number must have the same hash, also after a restart.
  route("GET /skep/v1/state", {
    summary:
      "The sequence number and the hash of this manager's state; at the same number, the hash is equal on all managers",
    isInternal: true,
    role: "viewer",
    handle: async (_request, context) =>
      await readCommitted(context, ({ sequence }, { store }) => ({
        sequence,
        stateHash: store.stateHash(),
      })),
  }),

  // Only the leader knows the replication progress of each member, so a follower forwards the
  // request if there is a leader.
  route("GET /skep/v1/swarm/raft", {
    summary: "Raft as this manager sees it",
    role: "viewer",
    handle: async (request, context) => {
      const manager = context.host.manager();
      const report = manager.raftStatus();
      if (report.role === "leader" || isForwarded(request) || !hasLeader(report)) return report;
      const answer = await forward(request, context).catch((error: unknown) => {
        context.logger.debug({ error }, "the leader cannot be asked");
        return undefined;
      });
      if (answer === undefined) return report;
      return new RawResponse(answer);
    },
  }),

  route("GET /skep/v1/swarm/backup", {
    summary:
      "An [unencrypted](../reference/security-details.md#encryption-at-rest) backup of the state (`application/vnd.skep.backup`)",
    role: "admin",
    handle: async (_request, context, reply) => {
      const backup = await readCommitted(context, (_view, manager) => manager.backup());
      const { content, hasSecrets } = backup;
      reply.headers({ [BACKUP_SECRETS_HEADER]: String(hasSecrets), "content-type": BACKUP_TYPE });
      return content;
    },
  }),
];

function hasLeader({ members }: RaftReport): boolean {
  return members.some(({ role }) => role === "leader");
}
