/** Turns two reports of the cluster into rows: CPU time that grows becomes a rate. */
import type {
  ClusterUsage,
  HostUsage,
  NodeWithUsage,
  TaskWithUsage,
} from "../../../shared/docker-api/cluster-usage.js";

export interface NodeRow {
  readonly name: string;
  readonly state: string;
  readonly isReady: boolean;
  readonly tasks: number;
  /** The share of all CPUs; undefined before the second report. */
  readonly cpuPercent?: number;
  readonly memoryBytes?: number;
  readonly memoryTotalBytes?: number;
  readonly restarts: number;
  /** Why the node takes no tasks, or reports nothing. */
  readonly problem: string;
}

export interface TaskRow {
  readonly name: string;
  readonly service: string;
  readonly node: string;
  readonly state: string;
  /** 100 is one CPU, as in `docker stats`. */
  readonly cpuPercent?: number;
  readonly memoryBytes?: number;
  readonly restarts: number;
  readonly problem: string;
}

export interface ServiceRow {
  readonly name: string;
  readonly running: number;
  readonly tasks: number;
  readonly cpuPercent?: number;
  readonly memoryBytes?: number;
  readonly restarts: number;
  /** The problem of the first task that waits. */
  readonly problem: string;
}

export interface UsageRows {
  readonly nodes: readonly NodeRow[];
  readonly services: readonly ServiceRow[];
  readonly tasks: readonly TaskRow[];
}

export function usageRows(before: ClusterUsage | undefined, now: ClusterUsage): UsageRows {
  const hosts = new Map(before?.Nodes.map(({ ID, Usage }) => [ID, Usage]));
  const former = new Map(before?.Tasks.map((task) => [task.ID, task]));
  const elapsed = new Map(
    now.Nodes.map(({ ID, Usage }) => [ID, elapsedMs(hosts.get(ID), Usage)] as const),
  );
  const tasks = now.Tasks.map((task) =>
    taskRow(task, former.get(task.ID), elapsed.get(task.NodeID ?? "")),
  );
  return {
    nodes: now.Nodes.map((node) => nodeRow(node, hosts.get(node.ID), now.Tasks)),
    services: serviceRows(tasks),
    tasks,
  };
}

function elapsedMs(before: HostUsage | undefined, now: HostUsage | undefined): number | undefined {
  if (before === undefined || now === undefined || now.AtMs <= before.AtMs) return undefined;
  return now.AtMs - before.AtMs;
}

function percent(
  before: { readonly CpuMs: number } | undefined,
  now: { readonly CpuMs: number } | undefined,
  overMs: number | undefined,
): { readonly cpuPercent?: number } {
  if (before === undefined || now === undefined || overMs === undefined) return {};
  return { cpuPercent: Math.max(0, ((now.CpuMs - before.CpuMs) / overMs) * 100) };
}

function taskRow(
  task: TaskWithUsage,
  before: TaskWithUsage | undefined,
  overMs: number | undefined,
): TaskRow {
  const { Error: problem = "", Name: name, Node: node = "", Restarts: restarts, Usage } = task;
  return {
    name,
    node,
    problem,
    restarts,
    service: task.Service,
    state: task.State,
    ...percent(before?.Usage, Usage, overMs),
    ...(Usage !== undefined && { memoryBytes: Usage.MemoryBytes }),
  };
}

function nodeRow(
  node: NodeWithUsage,
  before: HostUsage | undefined,
  tasks: readonly TaskWithUsage[],
): NodeRow {
  const { Availability, Error: problem = "", Hostname: name, State, Usage } = node;
  const own = tasks.filter(({ NodeID }) => NodeID === node.ID);
  const overMs = elapsedMs(before, Usage);
  const cpus = Usage?.Cpus ?? 1;
  return {
    name,
    problem,
    tasks: own.length,
    state: Availability === "active" ? State : `${State}, ${Availability}`,
    isReady: State === "ready",
    restarts: own.reduce((sum, { Restarts }) => sum + Restarts, 0),
    ...percent(before, Usage, overMs === undefined ? undefined : overMs * cpus),
    ...(Usage !== undefined && {
      memoryBytes: Usage.MemoryBytes,
      memoryTotalBytes: Usage.MemoryTotalBytes,
    }),
  };
}

function serviceRows(tasks: readonly TaskRow[]): readonly ServiceRow[] {
  const byService = new Map<string, TaskRow[]>();
  for (const task of tasks) {
    const own = byService.get(task.service);
    if (own === undefined) byService.set(task.service, [task]);
    else own.push(task);
  }
  return [...byService].map(([name, own]) => {
    const cpus = own
      .map(({ cpuPercent }) => cpuPercent)
      .filter((cpuPercent) => cpuPercent !== undefined);
    const memories = own
      .map(({ memoryBytes }) => memoryBytes)
      .filter((memoryBytes) => memoryBytes !== undefined);
    return {
      name,
      running: own.filter(({ state }) => state === "running").length,
      tasks: own.length,
      restarts: own.reduce((total, { restarts }) => total + restarts, 0),
      problem: own.find(({ problem }) => problem !== "")?.problem ?? "",
      ...(cpus.length > 0 && { cpuPercent: sum(cpus) }),
      ...(memories.length > 0 && { memoryBytes: sum(memories) }),
    };
  });
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}
