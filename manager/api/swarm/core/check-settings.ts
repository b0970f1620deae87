/**
 * Validates the durations and limits in a swarm spec. Values outside the supported range are
 * rejected rather than adjusted.
 */
import { DAY_NS, HOUR_NS, MINUTE_NS, NS_PER_MS, SECOND_NS } from "../../../../shared/core/time.js";
import type { SwarmSpec } from "../../../../shared/docker-api/swarm-spec.js";
import { InvalidArgumentError } from "../../../../shared/errors/cluster-error.js";
import { FAILURES_COUNTED_MAX } from "../../../scheduling/core/failure-log.js";

/**
 * One minute in ticks of 50 ms. Longer elections would leave the cluster without a leader for too
 * long.
 */
const ELECTION_TICKS_MAX = 1_200;
/** Each snapshot can be as large as the cluster's state. */
const OLD_SNAPSHOTS_MAX = 100;
/** Each task stores the times of its slot's restarts. */
const FREE_RESTARTS_MAX = 100;

type Bounds = readonly [name: string, value: number | undefined, min: number, max: number];

/** @throws InvalidArgumentError */
export function checkSettings({ Dispatcher, Orchestration, Raft }: SwarmSpec): void {
  const { Rebalance, RestartBackOff, NodeAvoidance } = Orchestration ?? {};
  const durations: readonly Bounds[] = [
    // Go clients send 0 for fields that they leave out.
    ["heartbeat period", Dispatcher?.HeartbeatPeriod || undefined, 100 * NS_PER_MS, MINUTE_NS],
    ["silence limit", Dispatcher?.SilenceLimit, SECOND_NS, HOUR_NS],
    ["session limit", Dispatcher?.SessionLimit, SECOND_NS, DAY_NS],
    ["engine limit", Dispatcher?.EngineLimit, SECOND_NS, DAY_NS],
    ["rebalance cool-down", Rebalance?.CoolDown, 0, DAY_NS],
    ["first restart back-off", RestartBackOff?.First, NS_PER_MS, DAY_NS],
    ["restart back-off limit", RestartBackOff?.Limit, NS_PER_MS, DAY_NS],
    ["time window for failures on a node", NodeAvoidance?.Within, SECOND_NS, DAY_NS],
    [
      "time until tasks of a node that is down are orphaned",
      Orchestration?.OrphanAfter,
      MINUTE_NS,
      365 * DAY_NS,
    ],
    ["timeout for tasks that do not stop", Orchestration?.StopPatience, 0, DAY_NS],
  ];
  for (const bounds of durations) checkBounds(bounds, formatDuration);
  const numbers: readonly Bounds[] = [
    [
      "number of failures until a node is avoided",
      NodeAvoidance?.Failures,
      0,
      FAILURES_COUNTED_MAX,
    ],
    ["number of restarts without back-off", RestartBackOff?.FreeRestarts, 0, FREE_RESTARTS_MAX],
    ["election tick", Raft?.ElectionTick || undefined, 2, ELECTION_TICKS_MAX],
    ["heartbeat tick", Raft?.HeartbeatTick || undefined, 1, ELECTION_TICKS_MAX],
    ["number of old snapshots", Raft?.KeepOldSnapshots, 0, OLD_SNAPSHOTS_MAX],
  ];
  for (const bounds of numbers) checkBounds(bounds, String);
  checkOrder(Raft?.HeartbeatTick || 0, Raft?.ElectionTick || Number.MAX_SAFE_INTEGER);
  if ((RestartBackOff?.First ?? 0) > (RestartBackOff?.Limit ?? Number.MAX_SAFE_INTEGER)) {
    throw new InvalidArgumentError(
      "the first restart back-off is longer than the restart back-off limit",
    );
  }
}

function checkBounds([name, value, min, max]: Bounds, format: (value: number) => string): void {
  if (value === undefined || (value >= min && value <= max)) return;
  throw new InvalidArgumentError(
    `invalid ${name} ${format(value)}: it must be between ${format(min)} and ${format(max)}`,
  );
}

function checkOrder(heartbeatTick: number, electionTick: number): void {
  if (electionTick > heartbeatTick) return;
  throw new InvalidArgumentError(
    `election tick ${electionTick} must be greater than heartbeat tick ${heartbeatTick}, or followers would start elections before the next heartbeat`,
  );
}

const UNITS: readonly (readonly [string, number])[] = [
  ["d", DAY_NS],
  ["h", HOUR_NS],
  ["m", MINUTE_NS],
  ["s", SECOND_NS],
  ["ms", NS_PER_MS],
];

/** Uses the largest unit that gives a whole number: `90s`, `1m`. */
function formatDuration(nanoseconds: number): string {
  const unit = UNITS.find(([, size]) => nanoseconds !== 0 && nanoseconds % size === 0);
  return unit === undefined ? `${nanoseconds}ns` : `${nanoseconds / unit[1]}${unit[0]}`;
}
