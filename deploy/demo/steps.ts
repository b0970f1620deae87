/**
 * The steps of the demo. Each acts on the cluster, then polls the containers or processes until
 * they have the expected state.
 */
import { SECOND_NS } from "../../shared/core/time.js";
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import type { DemoCluster } from "./cluster.js";
import type { Daemon } from "./daemon.js";
import type { DemoEngine } from "./find-engine.js";
import type { ObservedTask } from "./task-view.js";

export interface DemoContext {
  readonly cluster: DemoCluster;
  readonly engine: DemoEngine;
}

/** The file `NAME.demo.ts` of a feature exports one, which `npm run demo -- NAME` runs. */
export interface FeatureDemo {
  /** What it shows, such as `autoscaling`. */
  readonly subject: string;
  readonly steps: readonly DemoStep[];
}

export interface DemoStep {
  /** Shown during the step, and in its error message. */
  readonly doing: string;
  /** Shown after the step. */
  readonly done: string;
  readonly act: (context: DemoContext) => Promise<void>;
  /** Lines that are shown below `done`. */
  readonly result?: (context: DemoContext) => Promise<readonly string[]>;
}

export const SERVICE = "web";
/**
 * As process 1 of a container, a shell ignores SIGTERM without a trap, and each stop would take the
 * whole grace period.
 */
const COMMAND = ["/bin/sh", "-c", "trap 'exit 0' TERM; sleep 86400 & wait"];

export const START_STEP: DemoStep = {
  doing: "starting one manager and three workers",
  done: "one manager and three workers, joined by token, form a cluster",
  act: ({ cluster, engine }) => cluster.start(engine),
};

export const MAIN_STEPS: readonly DemoStep[] = [
  START_STEP,
  {
    doing: "creating a service of six replicas",
    done: "a service of six replicas runs, two on each worker",
    act: async (context) => {
      await context.cluster.manager.request("POST /services/create", {
        body: serviceSpec(context),
      });
      await untilSpread(context, [2, 2, 2]);
    },
  },
  {
    doing: "killing one of the six tasks",
    done: "one of the six tasks was killed and replaced",
    act: killOne,
  },
  {
    doing: "scaling the service to nine",
    done: "the service was scaled to nine, three on each worker",
    act: async (context) => {
      await scale(context, 9);
      await untilSpread(context, [3, 3, 3]);
    },
  },
  {
    doing: "suspending a worker, as if its host had failed",
    done: "a worker stopped responding, and its three tasks were replaced on the other two",
    act: async (context) => {
      process.kill(lastWorker(context).pid, "SIGSTOP");
      await untilTasks(context, "nine tasks on the two other workers", (tasks) => {
        return onOtherWorkers(context, tasks).length === 9;
      });
    },
  },
  {
    doing: "resuming that worker",
    done: "the worker responded again, and its three surplus tasks were stopped",
    act: async (context) => {
      process.kill(lastWorker(context).pid, "SIGCONT");
      await untilTasks(context, "nine tasks, all on the two other workers", (tasks) => {
        return tasks.length === 9 && onOtherWorkers(context, tasks).length === 9;
      });
    },
  },
];

export const REMOVAL_STEPS: readonly DemoStep[] = [
  {
    doing: "removing the service",
    done: "the service and its tasks were removed",
    act: async ({ cluster }) => {
      await cluster.manager.request("DELETE /services/:id", { id: SERVICE });
      await cluster.waitUntil("no task to be left", async () => {
        const count = await cluster.tasks.count();
        return { holds: count === 0, seen: `${count} left` };
      });
    },
  },
];

function serviceSpec({ engine }: DemoContext): ServiceSpec {
  return {
    Name: SERVICE,
    TaskTemplate: {
      ContainerSpec: {
        Image: engine.kind === "docker" ? engine.image.name : "none",
        Command: COMMAND,
      },
      RestartPolicy: { Condition: "any", Delay: SECOND_NS },
      Placement: { Constraints: ["node.role==worker"] },
    },
    Mode: { Replicated: { Replicas: 6 } },
  };
}

async function killOne(context: DemoContext): Promise<void> {
  const { tasks } = context.cluster;
  const [victim] = await tasks.running();
  if (victim === undefined) return;
  await tasks.kill(victim);
  await untilTasks(context, "six tasks without the killed one", (seen) => {
    return seen.length === 6 && seen.every(({ taskId }) => taskId !== victim.taskId);
  });
}

async function scale({ cluster }: DemoContext, replicas: number): Promise<void> {
  const service = await cluster.manager.request("GET /services/:id", { id: SERVICE });
  await cluster.manager.request("POST /services/:id/update", {
    id: service.ID,
    query: { version: service.Version.Index },
    body: { ...service.Spec, Mode: { Replicated: { Replicas: replicas } } },
  });
}

function lastWorker({ cluster }: DemoContext): Daemon {
  return cluster.workers.at(-1) ?? cluster.manager;
}

function onOtherWorkers(
  context: DemoContext,
  tasks: readonly ObservedTask[],
): readonly ObservedTask[] {
  const suspended = context.cluster.nodeIdOf(lastWorker(context));
  return tasks.filter(({ nodeId }) => nodeId !== suspended);
}

async function untilSpread(context: DemoContext, expected: readonly number[]): Promise<void> {
  const all = expected.reduce((sum, count) => sum + count, 0);
  await untilTasks(context, `tasks on the workers: ${expected.join(", ")}`, (tasks) => {
    const counts = countsOf(context, tasks);
    return tasks.length === all && expected.every((count, index) => counts[index]?.[1] === count);
  });
}

async function untilTasks(
  context: DemoContext,
  awaited: string,
  holds: (tasks: readonly ObservedTask[]) => boolean,
): Promise<void> {
  await context.cluster.waitUntil(awaited, async () => {
    const tasks = await context.cluster.tasks.running();
    return { holds: holds(tasks), seen: Object.fromEntries(countsOf(context, tasks)) };
  });
}

/** Running tasks per worker. */
function countsOf(
  { cluster }: DemoContext,
  tasks: readonly ObservedTask[],
): (readonly [string, number])[] {
  return cluster.workers.map((worker) => {
    const nodeId = cluster.nodeIdOf(worker);
    return [worker.name, tasks.filter((task) => task.nodeId === nodeId).length] as const;
  });
}
