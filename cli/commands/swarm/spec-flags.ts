/** The settings flags of `swarm init` and `swarm update`. */
import { readFileSync } from "node:fs";

import type {
  ExternalCA,
  PlacementStrategy,
  RebalanceConfig,
  SwarmSpec,
} from "../../../shared/docker-api/swarm-spec.js";
import { decodeText } from "../../../shared/text-file.js";
import { BadValueError } from "../../errors.js";
import { duration } from "../../flags/amounts.js";
import { words } from "../../flags/completion-sources.js";
import { csvPairs } from "../../flags/csv.js";
import { type FlagSet, type FlagValues, repeatable, text } from "../../flags/flag.js";
import { int, toggle, uint } from "../../flags/numbers.js";
import { omitUndefined, undefinedIfEmpty } from "../../omit-undefined.js";

export const SPEC_FLAGS = {
  "avoid-failures": uint(
    "Task failures of a service on a node before the scheduler avoids the node (0 = never) (default 5)",
  ),
  "avoid-within": duration(
    "Time window in which these failures are counted (ns|us|ms|s|m|h) (default 5m0s)",
  ),
  "back-off-first": duration(
    "Initial restart back-off, doubled with each further restart (ns|us|ms|s|m|h) (default 1s)",
  ),
  "back-off-free": uint("Consecutive restarts before the back-off applies (default 5)"),
  "back-off-limit": duration("Maximum restart back-off (ns|us|ms|s|m|h) (default 1m0s)"),
  autolock: toggle(
    "Enable manager autolocking (requiring an unlock key to start a stopped manager)",
  ),
  "cert-expiry": duration(
    "Validity period for node certificates (ns|us|ms|s|m|h) (default 2160h0m0s)",
  ),
  "dispatcher-heartbeat": duration("Dispatcher heartbeat period (ns|us|ms|s|m|h) (default 500ms)"),
  "election-tick": int(
    "Number of 50ms ticks without a leader before an election starts (default 10)",
  ),
  "engine-limit": duration(
    "Time a node's engine may be unavailable before the node is down (ns|us|ms|s|m|h) (default 10s)",
  ),
  "external-ca": repeatable(
    "external-ca",
    "Specifications of one or more certificate signing endpoints",
    parseExternalCa,
  ),
  "heartbeat-tick": int("Number of 50ms ticks between heartbeats of the Raft leader (default 2)"),
  "log-entries-for-slow-followers": uint(
    "Number of log entries to retain after a snapshot for slow followers (default 500)",
  ),
  "max-snapshots": uint("Number of additional Raft snapshots to retain"),
  "orphan-after": duration(
    "Time a node may be down before its tasks are marked as orphaned (ns|us|ms|s|m|h) (default 24h0m0s)",
  ),
  "placement-strategy": text(
    'Placement strategy: prefer the least loaded ("spread") or the most loaded node ("binpack") (default "spread")',
    { completion: words("spread", "binpack") },
  ),
  rebalance: text(
    'When services are rebalanced: "on-request" (skep service rebalance) or "on-return" (also when a node comes back) (default "on-request")',
    { completion: words("on-request", "on-return") },
  ),
  "rebalance-cool-down": duration(
    "Time a node must be back before tasks are rebalanced to it (ns|us|ms|s|m|h) (default 1m0s)",
  ),
  "rebalance-parallelism": uint(
    "Maximum number of tasks of a service moved simultaneously (0 to move all at once) (default 1)",
  ),
  "session-limit": duration(
    "Time a node may be disconnected after a clean shutdown of its daemon before it is down (ns|us|ms|s|m|h) (default 30s)",
  ),
  "silence-limit": duration(
    "Time without heartbeats before a node is down (ns|us|ms|s|m|h) (default 3s)",
  ),
  "snapshot-interval": uint("Number of log entries between Raft snapshots (default 10000)"),
  "stop-patience": duration(
    "Time after the grace period to wait for a task that does not stop before starting its replacement (ns|us|ms|s|m|h) (default 1m0s)",
  ),
  "task-history-limit": int("Task history retention limit (default 5)"),
} satisfies FlagSet;

/** Applies the given settings to `before`; all others keep their values. */
export function withSettings(before: SwarmSpec, flags: FlagValues<typeof SPEC_FLAGS>): SwarmSpec {
  const rebalance = undefinedIfEmpty({
    When: flags.rebalance as RebalanceConfig["When"] | undefined,
    Parallelism: flags["rebalance-parallelism"],
    CoolDown: flags["rebalance-cool-down"],
  });
  const backOff = undefinedIfEmpty({
    FreeRestarts: flags["back-off-free"],
    First: flags["back-off-first"],
    Limit: flags["back-off-limit"],
  });
  const avoidance = undefinedIfEmpty({
    Failures: flags["avoid-failures"],
    Within: flags["avoid-within"],
  });
  const orchestration = undefinedIfEmpty({
    TaskHistoryRetentionLimit: flags["task-history-limit"],
    // The daemon validates the value, and lists the valid values in its error.
    PlacementStrategy: flags["placement-strategy"] as PlacementStrategy | undefined,
    RestartBackOff: backOff && { ...before.Orchestration?.RestartBackOff, ...backOff },
    NodeAvoidance: avoidance && { ...before.Orchestration?.NodeAvoidance, ...avoidance },
    OrphanAfter: flags["orphan-after"],
    StopPatience: flags["stop-patience"],
    Rebalance: rebalance && { ...before.Orchestration?.Rebalance, ...rebalance },
  });
  const dispatcher = undefinedIfEmpty({
    HeartbeatPeriod: flags["dispatcher-heartbeat"],
    SilenceLimit: flags["silence-limit"],
    SessionLimit: flags["session-limit"],
    EngineLimit: flags["engine-limit"],
  });
  const raft = undefinedIfEmpty({
    KeepOldSnapshots: flags["max-snapshots"],
    SnapshotInterval: flags["snapshot-interval"],
    LogEntriesForSlowFollowers: flags["log-entries-for-slow-followers"],
    ElectionTick: flags["election-tick"],
    HeartbeatTick: flags["heartbeat-tick"],
  });
  const ca = undefinedIfEmpty({
    NodeCertExpiry: flags["cert-expiry"],
    ExternalCAs: flags["external-ca"],
  });
  const encryption = undefinedIfEmpty({ AutoLockManagers: flags.autolock });
  return {
    ...before,
    ...omitUndefined({
      Orchestration: orchestration && { ...before.Orchestration, ...orchestration },
      Dispatcher: dispatcher && { ...before.Dispatcher, ...dispatcher },
      Raft: raft && { ...before.Raft, ...raft },
      CAConfig: ca && { ...before.CAConfig, ...ca },
      EncryptionConfig: encryption && { ...before.EncryptionConfig, ...encryption },
    }),
  };
}

/** Parses `protocol=cfssl,url=https://…,cacert=/path/to/pem`. @throws BadValueError */
function parseExternalCa(input: string): ExternalCA {
  const ca: { Options: Record<string, string>; Protocol?: "cfssl"; URL?: string; CACert?: string } =
    { Options: {} };
  for (const [key, value, field] of csvPairs(input)) {
    if (value === undefined) {
      throw new BadValueError(`invalid field '${field}' must be a key=value pair`);
    }
    if (key.toLowerCase() === "protocol") {
      if (value.toLowerCase() !== "cfssl") {
        throw new BadValueError(`unrecognized external CA protocol ${value}`);
      }
      ca.Protocol = "cfssl";
    } else if (key.toLowerCase() === "url") ca.URL = value;
    else if (key.toLowerCase() === "cacert") ca.CACert = readPem(value);
    else ca.Options[key] = value;
  }
  if (ca.Protocol === undefined) {
    throw new BadValueError("the external-ca option needs a protocol= parameter");
  }
  if (ca.URL === undefined) {
    throw new BadValueError("the external-ca option needs a url= parameter");
  }
  return ca;
}

/** @throws BadValueError */
export function readPem(path: string): string {
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(path === "-" ? 0 : path);
  } catch (cause) {
    throw new BadValueError(`cannot read ${path}`, { cause });
  }
  const contents = decodeText(bytes, path);
  if (!contents.includes("-----BEGIN ")) throw new BadValueError(`${path} is not in PEM format`);
  return contents;
}
