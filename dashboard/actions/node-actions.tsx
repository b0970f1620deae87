/** Changes of a node's availability and role. */
import type { VNode } from "preact";

import type { NodeSpec } from "../../shared/docker-api/node-spec.js";
import type { NodeSummary } from "../../shared/docker-api/overview.js";
import { request } from "../api/requests.js";
import { Action, type Step } from "./action.js";

const CHANGES = {
  Drain: [
    { Availability: "drain" },
    "Its tasks move to other nodes, and it gets no new ones. Tasks with local volumes wait for it.",
  ],
  Activate: [
    { Availability: "active" },
    "It gets tasks again. Running ones move only in a rebalance.",
  ],
  Promote: [
    { Role: "manager" },
    "It becomes a manager: it gets all secrets of the cluster, and counts for the quorum.",
  ],
  Demote: [
    { Role: "worker" },
    "It becomes a worker, unless the other managers would lose their quorum.",
  ],
} as const satisfies Record<string, readonly [NodeSpec, string]>;

export function NodeActions({ node }: { readonly node: NodeSummary }): VNode {
  const labels = [
    node.Availability === "active" ? "Drain" : "Activate",
    node.Role === "worker" ? "Promote" : "Demote",
  ] as const;
  return (
    <>
      {labels.map((label) => (
        <Action label={label} subject={node.Name} begin={() => confirm(node.ID, label)} />
      ))}
    </>
  );
}

async function confirm(id: string, label: keyof typeof CHANGES): Promise<Step> {
  const [change, effect] = CHANGES[label];
  const { Spec, Version } = await request("GET /nodes/:id", { id });
  const input = { id, query: { version: Version.Index }, body: { ...Spec, ...change } };
  return {
    content: <p>{effect}</p>,
    button: "Apply",
    submit: () => request("POST /nodes/:id/update", input),
  };
}
