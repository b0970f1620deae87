/** What the site runs beside the stack of the simulation of releases, and how slowly all of it starts. */
import { HOUR_MS, SECOND_MS } from "../../../shared/core/time.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import type { TaskId } from "../../../shared/model/ids.js";
import { isReady } from "../../../shared/model/task.js";
import { type Random, seededRandom } from "../../../shared/ports/random.js";
import type { ContainerBehaviour } from "../container-behaviour.js";
import { runningTasks } from "../releases/stack-state.js";
import { withoutTag } from "../releases/versions.js";
import { scheduleLabels } from "../schedule-labels.js";
import type { SimulatedEngine } from "../simulated-engine.js";
import type { CheckContext } from "../whole/check-context.js";

/** Every scheduled time is a multiple of this. */
export const ROUND_MS = 6 * HOUR_MS;
export const EVERY_ROUND = "0 */6 * * *";

export const REPLICATED_DATABASE = "postgres";
export const REPLICATED_DATA = "rows@replicated";

const PULL_MS_MAX = 100 * SECOND_MS;
const START_MS_MAX = 45 * SECOND_MS;
const JOB_MS_MAX = 90 * SECOND_MS;
/** The members notice the loss of their primary within this time. */
const FAILOVER_MS = 15 * SECOND_MS;

export const SERVICES: readonly ServiceSpec[] = [
  {
    Name: REPLICATED_DATABASE,
    Mode: { Replicated: { Replicas: 3 } },
    Labels: {
      "skep.min-available": "2",
      "skep.backup.rows.schedule": EVERY_ROUND,
      "skep.backup.rows.verify": "@daily",
      "skep.backup.rows.replicated": "true",
      "skep.backup.rows.dump": "dump",
      "skep.backup.rows.load": "load",
    },
    TaskTemplate: {
      Placement: { MaxReplicas: 1 },
      ContainerSpec: {
        Image: "postgres",
        Labels: {
          "skep.primary.path": "/primary",
          "skep.primary.port": "8008",
          "skep.primary.interval": "2s",
          "skep.ready.cmd": "ready",
        },
        Mounts: [{ Type: "volume", Source: "rows", Target: "/data" }],
      },
    },
  },
  {
    Name: "wiki",
    Labels: {
      "skep.backup.pages.schedule": EVERY_ROUND,
      "skep.backup.pages.verify": "0 12 * * *",
      "skep.backup.pages.stop": "true",
    },
    TaskTemplate: {
      ContainerSpec: {
        Image: "wiki",
        Healthcheck: { Test: ["CMD", "ready"] },
        Mounts: [{ Type: "volume", Source: "pages", Target: "/data" }],
      },
    },
  },
  {
    Name: "report",
    Mode: { ReplicatedJob: { MaxConcurrent: 1, TotalCompletions: 1 } },
    Labels: scheduleLabels(EVERY_ROUND),
    TaskTemplate: { ContainerSpec: { Image: "report" } },
  },
];

/** The engine pulls each image once. */
export function slowDown(engine: SimulatedEngine): void {
  const { behaviourOf } = engine;
  const pulled = new Set<string>();
  engine.behaviourOf = (run) => {
    const image = run.template.template.ContainerSpec?.Image ?? "";
    const random = seededRandom(`slow ${run.taskId}`);
    const pull = !pulled.has(image) && { prepareMs: random.below(PULL_MS_MAX) };
    pulled.add(image);
    return { ...behaviourOf(run), ...pull, ...slowStart(withoutTag(image), random) };
  };
}

function slowStart(image: string, random: Random): Partial<ContainerBehaviour> {
  const startMs = random.below(START_MS_MAX);
  if (image === "db" || image === "wiki") return { healthy: { afterMs: startMs } };
  if (image === "web" || image === "postgres")
    return { unready: [{ fromMs: 0, untilMs: startMs }] };
  return image === "report" ? { endsAfterMs: random.below(JOB_MS_MAX) } : {};
}

export function electPrimaries(context: CheckContext): void {
  let primaryId: TaskId | undefined;
  for (const { engine } of context.workers) engine.isPrimary = (taskId) => taskId === primaryId;
  const elect = (): void => {
    const members = runningTasks(context, REPLICATED_DATABASE);
    if (!members.some(({ id }) => id === primaryId)) primaryId = members.find(isReady)?.id;
    context.cluster.clock.after(FAILOVER_MS, elect);
  };
  elect();
}
