/** The members of the Raft group, as the manager that serves this page sees them. */
import type { VNode } from "preact";

import { quorumOf } from "../../shared/model/quorum.js";
import { nodeLink } from "../parts/object-lists.js";
import { Status } from "../parts/status.js";
import { Table } from "../parts/table.js";
import type { ClusterProps } from "../state/cluster.js";

export function ManagersPage({ cluster }: ClusterProps): VNode {
  const {
    committedIndex = 0,
    lastIndex = 0,
    memberId,
    members = [],
    term = 0,
  } = cluster.raft ?? {};
  const { margin } = quorumOf(members);
  const figures = {
    Leader: cluster.nodes.get(cluster.leader ?? "")?.Name ?? "none",
    "Managers that may fail": margin < 0 ? "no quorum" : margin,
    Term: term,
    "Committed entries": committedIndex,
  };
  return (
    <>
      <h1>Managers</h1>
      <div class="figures">
        {Object.entries(figures).map(([title, value]) => (
          <div class="card figure">
            {title} <b>{value}</b>
          </div>
        ))}
      </div>
      <h2>As {members.find((member) => member.memberId === memberId)?.hostname} sees them</h2>
      <Table
        label="managers"
        rows={members}
        columns={{
          Node: (member) => nodeLink(cluster.nodes.get(member.nodeId)) ?? member.memberId,
          Role: ({ role }) => role,
          Connection: ({ reachability: text }) => (
            <Status tone={text === "reachable" ? "good" : "bad"} text={text} />
          ),
          Address: ({ address }) => address,
          "Entries behind": ({ match }) => (match === undefined ? "–" : lastIndex - match),
        }}
      />
    </>
  );
}
