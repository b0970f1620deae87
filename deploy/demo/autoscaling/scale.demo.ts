/** The steps of `npm run demo -- scale`: workers follow the length of a queue, which is a directory of files. */
import { chmodSync, mkdirSync, readdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import type { AutoscalingStatus } from "../../../shared/docker-api/autoscaling-status.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { AUTOSCALE } from "../../../shared/features/autoscaling/core/settings.js";
import {
  type DemoContext,
  type DemoStep,
  type FeatureDemo,
  SERVICE,
  START_STEP,
} from "../steps.js";

const JOBS = 120;
const JOBS_PER_TASK = 10;
const REPLICAS_MAX = 8;

/** A worker takes a job by removing its file, which only one can do. Each job takes a second. */
const WORKER = `trap 'exit 0' TERM
while :; do
  for job in "$QUEUE"/*; do rm "$job" 2>/dev/null && break; done
  sleep 1
done`;

const STEPS: readonly DemoStep[] = [
  START_STEP,
  {
    doing: "creating a service that scales with a queue",
    done: `a service runs one task, and scales up to ${REPLICAS_MAX}, with one task for ${JOBS_PER_TASK} waiting jobs`,
    act: async (context) => {
      createFolder(spoolOf(context));
      createFolder(queueOf(context));
      await context.cluster.manager.request("POST /services/create", {
        body: serviceSpec(context),
      });
      await untilRunning(context, "one task", (tasks) => tasks === 1);
    },
  },
  {
    doing: `adding ${JOBS} jobs`,
    done: `${JOBS} jobs arrived, and the service grew`,
    act: async (context) => {
      addJobs(context);
      await untilRunning(context, `${REPLICAS_MAX} tasks`, (tasks, changes) => {
        // On a busy machine, the queue may shrink the service again before its last task has started.
        return tasks === REPLICAS_MAX || changes.some(({ From }) => From === REPLICAS_MAX);
      });
    },
    result: (context) => describeChanges(context, ({ From, To }) => To > From),
  },
  {
    doing: "working off the queue",
    done: "the queue is empty",
    act: (context) =>
      context.cluster.waitUntil("an empty queue", () => {
        const jobs = readdirSync(queueOf(context)).length;
        return Promise.resolve({ holds: jobs === 0, seen: `${jobs} jobs` });
      }),
  },
  {
    doing: "waiting for the service to shrink",
    done: "the service shrank to one task; this demo waits 10 s for that, and the default is 5 minutes",
    act: async (context) => {
      for (let most = REPLICAS_MAX - 1; most >= 1; most--)
        await untilRunning(context, `at most ${most} tasks`, (tasks) => tasks <= most);
    },
    result: (context) => describeChanges(context, ({ From, To }) => To < From),
  },
];

export const demo: FeatureDemo = { subject: "autoscaling", steps: STEPS };

/** The tasks mount the folder above the queue, so that the queue can be replaced. */
function spoolOf({ cluster }: DemoContext): string {
  return join(cluster.folder, "spool");
}

function queueOf(context: DemoContext): string {
  return join(spoolOf(context), "queue");
}

function createFolder(path: string): void {
  mkdirSync(path);
  // The tasks may run as another user.
  chmodSync(path, 0o777);
}

/** All jobs arrive at once. If a measurement saw only some, the service would grow less, and that would be enough. */
function addJobs(context: DemoContext): void {
  const arriving = join(spoolOf(context), "arriving");
  createFolder(arriving);
  for (let job = 0; job < JOBS; job++) writeFileSync(join(arriving, String(job)), "");
  renameSync(arriving, queueOf(context));
}

function serviceSpec(context: DemoContext): ServiceSpec {
  const { engine } = context;
  const { labels } = AUTOSCALE;
  const spool = spoolOf(context);
  return {
    Name: SERVICE,
    Labels: {
      [labels.max]: String(REPLICAS_MAX),
      [labels.cmd]: 'ls "$QUEUE" | wc -l',
      [labels.perTask]: String(JOBS_PER_TASK),
      [labels.interval]: "1s",
      [labels.downAfter]: "10s",
    },
    TaskTemplate: {
      ContainerSpec: {
        Image: engine.kind === "docker" ? engine.image.name : "none",
        Command: ["/bin/sh", "-c", WORKER],
        Env: [`QUEUE=${queueOf(context)}`],
        Mounts: engine.kind === "docker" ? [{ Type: "bind", Source: spool, Target: spool }] : [],
      },
      Placement: { Constraints: ["node.role==worker"] },
    },
  };
}

async function untilRunning(
  context: DemoContext,
  awaited: string,
  holds: (tasks: number, changes: AutoscalingStatus["Changes"]) => boolean,
): Promise<void> {
  await context.cluster.waitUntil(awaited, async () => {
    const tasks = (await context.cluster.tasks.running()).length;
    const status = await readStatus(context);
    return {
      holds: holds(tasks, status?.Changes ?? []),
      seen: `${tasks} running; ${status?.Reason ?? ""}`,
    };
  });
}

async function describeChanges(
  context: DemoContext,
  isShown: (change: AutoscalingStatus["Changes"][number]) => boolean,
): Promise<string[]> {
  const changes = (await readStatus(context))?.Changes ?? [];
  return changes
    .filter(isShown)
    .map(({ From, Reason, To }) => `${From} to ${To} replicas: ${Reason}`);
}

async function readStatus({ cluster }: DemoContext): Promise<AutoscalingStatus | undefined> {
  const [status] = await cluster.manager.request("GET /skep/v1/autoscaling");
  return status;
}
