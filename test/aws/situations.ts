/** Builds what the leader sees of instances and nodes, for the tests of its decisions. */
import type { Step } from "../../deploy/aws/host/core/leaving-hosts.js";
import type {
  ClusterNode,
  Group,
  Instance,
  NodeVolume,
  Situation,
} from "../../deploy/aws/host/core/situation.js";

/** A node and its instance. `gone`: it has no instance. `absent`: it has no node. */
export interface Host extends Partial<ClusterNode> {
  readonly state?: Instance["state"] | "gone";
  readonly node?: "absent";
  readonly group?: Partial<Group>;
  readonly isCurrent?: boolean;
  readonly waitedMs?: number;
}

export function volume(name: string, fields: Partial<NodeVolume> = {}): NodeVolume {
  return { name, isUsed: false, isKept: false, isDisposable: false, ...fields };
}

/** The name of the host at this index, which looks like the id of an instance. */
export function idOf(index: number): string {
  return `i-0000000${index}`;
}

/** The last host executes the steps. By default all are in one group that needs one instance. */
export function situationOf(hosts: readonly Host[]): Situation {
  const instances = hosts.flatMap(({ group, isCurrent = true, state = "in-service" }, at) => {
    const whole = { name: "workers", size: 1, retains: true, ...group };
    return state === "gone" ? [] : [{ id: idOf(at), group: whole, state, isCurrent }];
  });
  const nodes = hosts.flatMap((host, at): ClusterNode[] => {
    const names = { id: `node-${at}`, hostname: idOf(at), successor: undefined };
    const state = { role: "worker", isDrained: false, isDown: false, tasks: 0 } as const;
    const takesTasks = host.isDown !== true && host.isDrained !== true;
    const node = {
      ...names,
      ...state,
      takesTasks,
      isOutdated: false,
      allowsArchives: false,
      labels: {},
      volumes: [],
      ...host,
    };
    return host.node === "absent" ? [] : [node];
  });
  const waitedMs = new Map(hosts.map((host, at) => [idOf(at), host.waitedMs ?? 0]));
  return { instances, isComplete: true, nodes, self: idOf(hosts.length - 1), waitedMs };
}

/** Describes a step with the indexes of its hosts, such as `move 0 1`. */
export function describeStep(step: Step): string {
  const names = "node" in step ? [step.node.hostname] : [step.instance.id];
  if ("successor" in step) names.push(step.successor.hostname);
  return [step.kind, ...names.map((name) => name.at(-1))].join(" ");
}
