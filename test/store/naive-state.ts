/**
 * A naive reference implementation of the store's tables: lists with linear search. It is built
 * from the events of commands, so comparing it with the tables also verifies the events.
 */
import type { StoreEvent } from "../../manager/store/core/change.js";
import type { StoreView } from "../../manager/store/core/view.js";
import type { Attachment } from "../../shared/model/attachment.js";
import type { Cluster } from "../../shared/model/cluster.js";
import type {
  ConfigId,
  NetworkId,
  NodeId,
  SecretId,
  ServiceId,
  TaskId,
} from "../../shared/model/ids.js";
import type { Network } from "../../shared/model/network.js";
import type { Node } from "../../shared/model/node.js";
import type { Revision } from "../../shared/model/revision.js";
import type { Config, Secret } from "../../shared/model/secret.js";
import type { Service } from "../../shared/model/service.js";
import type { Task } from "../../shared/model/task.js";
import { OBSERVED_STATES } from "../../shared/model/task-state.js";
import type { StoredRecord } from "../../shared/records/record.js";

export class NaiveState {
  #objects: { readonly type: StoreEvent["type"]; readonly object: object }[] = [];

  /** @throws Error the `before` of an event is not the current object */
  applyEvents(events: readonly StoreEvent[]): void {
    for (const { type, before, after } of events) {
      if (before === undefined && after === undefined) throw new Error("an event of nothing");
      const key = keyOf(type, (before ?? after) as object);
      const present = this.#objects.find((one) => keyOf(one.type, one.object) === key)?.object;
      if (present !== before) throw new Error(`the event of ${key} follows something else`);
      this.#objects = this.#objects.filter(({ object }) => object !== before);
      if (after !== undefined) this.#objects.push({ type, object: after });
    }
  }

  copy(): NaiveState {
    const copy = new NaiveState();
    copy.#objects = [...this.#objects];
    return copy;
  }

  /** The result of every query, by linear search. */
  queryResults(queries: Queries): unknown {
    const tasks = this.#all<Task>("task").sort(byId);
    const services = this.#all<Service>("service").sort(byId);
    const revisions = this.#all<Revision>("revision").sort((a, b) => a.number - b.number);
    const withTasks = new Set([...tasks, ...revisions].map(({ serviceId }) => serviceId));
    const networks = this.#all<Network>("network").sort(byId);
    const nodes = this.#all<Node>("node").sort(byId);
    const attachments = this.#all<Attachment>("attachment").sort(byId);
    const secrets = this.#all<Secret>("secret").sort(byId);
    const configs = this.#all<Config>("config").sort(byId);
    return {
      secrets,
      secret: queries.secrets.map((id) => secrets.find((secret) => secret.id === id)),
      secretByName: queries.fileNames.map((name) => secrets.find((one) => isNamed(one, name))),
      records: this.#all<StoredRecord>("record").sort(byId),
      configs,
      config: queries.configs.map((id) => configs.find((config) => config.id === id)),
      configByName: queries.fileNames.map((name) => configs.find((one) => isNamed(one, name))),
      cluster: this.#all<Cluster>("cluster")[0],
      nodes,
      node: queries.nodes.map((id) => nodes.find((node) => node.id === id)),
      networks,
      network: queries.networks.map((id) => networks.find((network) => network.id === id)),
      networkByName: queries.networkNames.map((name) =>
        networks.find(({ spec }) => spec.Name === name),
      ),
      services,
      service: queries.services.map((id) => services.find((service) => service.id === id)),
      byName: queries.names.map((name) => services.find(({ frame }) => frame.Name === name)),
      revisions: queries.services.map((id) => revisions.filter((one) => one.serviceId === id)),
      tasks,
      taskCount: tasks.length,
      task: queries.tasks.map((id) => tasks.find((task) => task.id === id)),
      ofService: queries.services.map((id) => tasks.filter((task) => task.serviceId === id)),
      ofSlot: queries.services.map((id) =>
        queries.slots.map((slot) =>
          tasks.filter((task) => task.serviceId === id && task.slot === slot),
        ),
      ),
      ofNode: queries.nodes.map((id) => tasks.filter((task) => task.nodeId === id)),
      inState: OBSERVED_STATES.map((state) => tasks.filter((task) => task.status.state === state)),
      withTasks: [...withTasks].sort(),
      attachments,
      attachment: queries.tasks.map((id) => attachments.find((one) => one.id === id)),
    };
  }

  #all<T>(type: StoreEvent["type"]): T[] {
    return this.#objects.filter((one) => one.type === type).map(({ object }) => object as T);
  }
}

export interface Queries {
  readonly networks: readonly NetworkId[];
  readonly networkNames: readonly string[];
  readonly secrets: readonly SecretId[];
  readonly configs: readonly ConfigId[];
  readonly fileNames: readonly string[];
  readonly nodes: readonly NodeId[];
  readonly services: readonly ServiceId[];
  readonly names: readonly string[];
  readonly tasks: readonly TaskId[];
  readonly slots: readonly number[];
}

/** The result of the same queries on a view. */
export function queryResults(view: StoreView, queries: Queries): unknown {
  return {
    secrets: view.secrets(),
    secret: queries.secrets.map((id) => view.secret(id)),
    secretByName: queries.fileNames.map((name) => view.secretByName(name)),
    records: view.records(),
    configs: view.configs(),
    config: queries.configs.map((id) => view.config(id)),
    configByName: queries.fileNames.map((name) => view.configByName(name)),
    cluster: view.cluster(),
    nodes: view.nodes(),
    node: queries.nodes.map((id) => view.node(id)),
    networks: view.networks(),
    network: queries.networks.map((id) => view.network(id)),
    networkByName: queries.networkNames.map((name) => view.networkByName(name)),
    services: view.services(),
    service: queries.services.map((id) => view.service(id)),
    byName: queries.names.map((name) => view.serviceByName(name)),
    revisions: queries.services.map((id) => view.revisions(id)),
    tasks: view.tasks(),
    taskCount: view.taskCount(),
    task: queries.tasks.map((id) => view.task(id)),
    ofService: queries.services.map((id) => view.tasksOfService(id)),
    ofSlot: queries.services.map((id) => queries.slots.map((slot) => view.tasksOfSlot(id, slot))),
    ofNode: queries.nodes.map((id) => view.tasksOfNode(id)),
    inState: OBSERVED_STATES.map((state) => view.tasksInState(state)),
    withTasks: view.servicesWithTasks(),
    attachments: view.attachments(),
    attachment: queries.tasks.map((id) => view.attachment(id)),
  };
}

function isNamed({ spec }: Secret | Config, name: string): boolean {
  return spec.Name?.toLowerCase() === name.toLowerCase();
}

function keyOf(type: StoreEvent["type"], object: object): string {
  if (type !== "revision") return `${type} ${(object as { id: string }).id}`;
  const { serviceId, number } = object as Revision;
  return `${type} ${serviceId}/${number}`;
}

function byId(a: { readonly id: string }, b: { readonly id: string }): number {
  return a.id < b.id ? -1 : 1;
}
