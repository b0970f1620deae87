/**
 * Finds the tasks that answer much more slowly than the other replicas of their version. Choosing the task
 * with the fewest requests does not avoid them, because a slow task is idle as often as the others while
 * there are few visitors.
 */
import { SECOND_MS } from "../../../shared/core/time.js";
import type { TaskId } from "../../../shared/model/ids.js";
import {
  type Endpoint,
  type OverlayNetwork,
  versionOf,
} from "../../../shared/model/node-networks.js";

export interface AnsweredRequest {
  /** The address of the task. */
  readonly task: string;
  readonly status: number;
  readonly durationMs: number;
}

/** A task is judged by its latest requests. */
const SAMPLES_MAX = 30;
const SAMPLES_MIN = 10;
/**
 * A task becomes slow at 3 times the typical task's duration, and recovers at 2 times. The gap
 * keeps a task from being avoided and used in turn.
 */
const SLOW_ABOVE = 3;
const RECOVERED_AT = 2;
/** Smaller differences are ignored: a task on another host is a little slower than a local one. */
const DIFFERENCE_MIN_MS = 5;
/**
 * The difference must be significant, because a service has cheap and expensive requests, and a
 * task may get the expensive ones by chance.
 */
const STANDARD_ERRORS_MIN = 4;
/**
 * A server error counts as a request of this duration. A task that fails at once has the fewest
 * requests under way, and would attract them all.
 */
const ERROR_MS = 10 * SECOND_MS;
/** At most this share of the tasks is avoided, because the others must bear the load. */
const AVOIDED_SHARE_MAX = 1 / 3;

interface TimedTask {
  readonly taskId: TaskId;
  /** The logarithms of the durations, so that a single long request has little weight. */
  readonly samples: number[];
}

interface Speed {
  readonly taskId: TaskId;
  readonly count: number;
  readonly mean: number;
  readonly variance: number;
}

type Networks = readonly Pick<OverlayNetwork, "endpoints">[];

export class SlowTasks {
  #networks: Networks | undefined;
  #byAddress = new Map<string, TimedTask>();
  /** The serving tasks of each version of each service. */
  #groups: TimedTask[][] = [];
  #slow: ReadonlySet<TaskId> = new Set();

  observe({ durationMs, status, task }: AnsweredRequest): void {
    const samples = this.#byAddress.get(task)?.samples;
    if (samples === undefined) return;
    samples.push(Math.log(status >= 500 ? Math.max(durationMs, ERROR_MS) : durationMs));
    if (samples.length > SAMPLES_MAX) samples.shift();
  }

  /**
   * Returns the slow tasks. Only the requests to the tasks of these networks are observed from now
   * on.
   */
  judge(networks: Networks): ReadonlySet<TaskId> {
    if (networks !== this.#networks) this.#follow(networks);
    this.#slow = new Set(this.#groups.flatMap((group) => slowestOf(group, this.#slow)));
    return this.#slow;
  }

  #follow(networks: Networks): void {
    const known = new Map(this.#groups.flat().map((task) => [task.taskId, task]));
    const groups = new Map<string, TimedTask[]>();
    this.#byAddress = new Map();
    for (const endpoint of networks.flatMap(({ endpoints }) => endpoints)) {
      const { addresses, taskId } = endpoint;
      const key = groupOf(endpoint);
      if (key === undefined) continue;
      const task = known.get(taskId) ?? { taskId, samples: [] };
      for (const address of addresses) this.#byAddress.set(address, task);
      if (!groups.has(key)) groups.set(key, []);
      groups.get(key)?.push(task);
    }
    this.#groups = [...groups.values()];
    this.#networks = networks;
  }
}

/** Versions are not compared, because a bad release must show its errors to the canaries' verdict and to the watch. */
function groupOf({ routed, state }: Endpoint): string | undefined {
  if (routed === undefined || state !== "serving") return undefined;
  return `${routed.serviceId} ${versionOf(routed)}`;
}

function slowestOf(group: readonly TimedTask[], avoided: ReadonlySet<TaskId>): TaskId[] {
  const speeds = group
    .filter(({ samples }) => samples.length >= SAMPLES_MIN)
    .map(speedOf)
    .sort((a, b) => b.mean - a.mean);
  // Of two tasks, the faster is the typical one.
  const typical = speeds[Math.floor(speeds.length / 2)];
  if (typical === undefined) return [];
  return speeds
    .filter((speed) =>
      avoided.has(speed.taskId)
        ? exceeds(speed, typical, RECOVERED_AT)
        : exceeds(speed, typical, SLOW_ABOVE) && isSignificant(speed, typical),
    )
    .slice(0, Math.max(1, Math.floor(group.length * AVOIDED_SHARE_MAX)))
    .map(({ taskId }) => taskId);
}

function speedOf({ samples, taskId }: TimedTask): Speed {
  const count = samples.length;
  const mean = samples.reduce((sum, sample) => sum + sample, 0) / count;
  const squares = samples.reduce((sum, sample) => sum + (sample - mean) ** 2, 0);
  return { taskId, count, mean, variance: squares / (count - 1) };
}

function exceeds(speed: Speed, typical: Speed, ratio: number): boolean {
  const ownMs = Math.exp(speed.mean);
  const typicalMs = Math.exp(typical.mean);
  return ownMs > ratio * typicalMs && ownMs - typicalMs > DIFFERENCE_MIN_MS;
}

function isSignificant(speed: Speed, typical: Speed): boolean {
  const standardError = Math.sqrt(typical.variance * (1 / speed.count + 1 / typical.count));
  return speed.mean - typical.mean > STANDARD_ERRORS_MIN * standardError;
}
