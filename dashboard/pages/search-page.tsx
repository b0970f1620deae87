/** Services, nodes and tasks that match all words of a query. */
import type { VNode } from "preact";

import { nodeLink, TaskList } from "../parts/object-lists.js";
import { ServiceList } from "../parts/service-list.js";
import { Status } from "../parts/status.js";
import { Table } from "../parts/table.js";
import type { ClusterProps } from "../state/cluster.js";
import { nodeHealth, serviceHealth } from "../state/health.js";
import { linkToManual } from "../state/route.js";

/** Shorter words would match random ids. */
const ID_LENGTH_MIN = 6;

export function SearchPage({ cluster, query }: ClusterProps & { readonly query: string }): VNode {
  const words = query.toLowerCase().split(/\s+/);
  const matches = (id: string, ...fields: readonly string[]): boolean => {
    const text = fields.join(" ").toLowerCase();
    return words.every(
      (word) => text.includes(word) || (word.length >= ID_LENGTH_MIN && id.startsWith(word)),
    );
  };
  const services = cluster.services.sorted.filter(
    (service) =>
      matches(
        service.ID,
        service.Name,
        service.Stack,
        service.Image,
        serviceHealth(service).text,
        ...service.Ports,
        ...service.Volumes.map(({ Source }) => Source),
      ) ||
      (query.length >= ID_LENGTH_MIN && service.Commit.startsWith(query)),
  );
  const nodes = cluster.nodes.sorted.filter((node) =>
    matches(node.ID, node.Name, node.Address, node.Role, nodeHealth(node).text),
  );
  const tasks = cluster.services.sorted.flatMap(({ ID }) =>
    cluster.tasksOf(ID).filter((task) => matches(task.ID, task.Name, task.State, task.Error ?? "")),
  );
  return (
    <>
      <h1>Search</h1>
      <p>
        <a href={linkToManual(query, "")}>Search the manual for these words</a>
      </p>
      <h2>Services</h2>
      <ServiceList services={services} />
      <h2>Nodes</h2>
      <Table
        label="nodes"
        rows={nodes}
        columns={{
          Node: nodeLink,
          State: (node) => <Status {...nodeHealth(node)} />,
          Role: ({ Role }) => Role,
          Address: ({ Address }) => Address,
        }}
      />
      <h2>Tasks</h2>
      <TaskList cluster={cluster} tasks={tasks} />
    </>
  );
}
