/** Finds the standbys that are missing, late or not started. The volumes of a set share one finding. */
import { formatDuration } from "../../../../../shared/core/format-duration.js";
import { DAY_MS, HOUR_MS, MINUTE_MS, SECOND_MS } from "../../../../../shared/core/time.js";
import { docsCommand } from "../../../../../shared/model/docs-command.js";
import { type Node, nodeHostname } from "../../../../../shared/model/node.js";
import { formatUtc } from "../../../../../shared/model/timestamp.js";
import { someOf } from "../../../../../shared/model/verdict.js";
import type { Volume } from "../../../../../shared/records/volume.js";
import { DAMPING_MS } from "../../../../monitoring/problems/core/damping.js";
import type { Finding, RuleInput } from "../../../../monitoring/problems/core/finding.js";
import { downNodeKeys } from "../../../../monitoring/problems/core/rules/down-nodes.js";
import { adviseStart } from "../../../../scheduling/volumes/core/lookup/advice.js";
import { allVolumes } from "../../../../scheduling/volumes/core/lookup/read-volumes.js";
import {
  allSets,
  replicationReport,
} from "../../../../scheduling/volumes/core/lookup/standby-sets.js";
import {
  currentCopy,
  currentNode,
} from "../../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../../store/core/view.js";
import { slotsOf } from "../../operations/core/copies.js";
import { recoveryOf } from "../../operations/core/replace/recovery-outlook.js";
import { hasSnapshots, isInMaintenance } from "../../operations/core/standbys/choose-standby.js";
import { failedConversions, needsConversion } from "../../operations/core/standbys/convert.js";
import {
  type StandbyState,
  standbyStateOf,
  type WithNode,
} from "../../operations/core/standbys/standby-state.js";
import { hasLostPrimary, startableStandby } from "../../operations/core/steps/standby-moment.js";
import { poolFindingKey } from "./pool-problems.js";

export const STANDBY_PROBLEM_KINDS = [
  "standby.missing",
  "standby.late",
  "standby.conversion",
  "standby.waiting",
] as const;

type StandbyFinding = Finding<(typeof STANDBY_PROBLEM_KINDS)[number]>;
type Details = Omit<StandbyFinding, "stacks" | "subject">;

/** The leader waits up to five minutes for a standby that reboots, and the next one must then be chosen. */
const MISSING_MS = 6 * MINUTE_MS;
/** As for a host that is down while a user works on it. */
const MAINTENANCE_MS = 15 * MINUTE_MS;
/** A conversion or a first transfer of some hundred gigabytes ends within this time. */
const FIRST_COPY_MS = 6 * HOUR_MS;
/** A cause must not change all the time, so it gives the last of these that an age has passed. */
const AGE_STEPS_MS = [
  30 * SECOND_MS,
  MINUTE_MS,
  5 * MINUTE_MS,
  15 * MINUTE_MS,
  HOUR_MS,
  6 * HOUR_MS,
  DAY_MS,
];

interface Member {
  readonly volume: Volume;
  readonly state: StandbyState;
}

export function findStandbyProblems(input: Pick<RuleInput, "nowMs" | "view">): StandbyFinding[] {
  const { view } = input;
  // These have a setting that cannot be applied, and so are in no set.
  const ignored = allVolumes(view).filter(({ standby }) => standby === undefined);
  return [...allSets(view), ...ignored.map((volume) => [volume])].flatMap((set) => {
    const members = set.flatMap((volume): Member[] => {
      const state = standbyStateOf(view, volume);
      return state === undefined ? [] : [{ volume, state }];
    });
    const findings = new Map<string, StandbyFinding>();
    for (const member of members) {
      const alike = members.filter(({ state }) => state.kind === member.state.kind);
      const details = judge(input, member, nameVolumes(alike));
      if (details === undefined || findings.has(details.kind)) continue;
      const { key, standby } = member.volume;
      const stacks = standby?.stack ? [standby.stack] : [];
      findings.set(details.kind, { ...details, subject: { Type: "volume", Name: key }, stacks });
    }
    return [...findings.values()];
  });
}

function nameVolumes(members: readonly Member[]): string {
  const keys = members.map(({ volume }) => volume.key);
  return `${keys.length === 1 ? "volume" : "volumes"} ${someOf(keys)}`;
}

/** @param names `volume data`, or `volumes data, files` */
function judge(
  { nowMs, view }: Pick<RuleInput, "nowMs" | "view">,
  { state, volume }: Member,
  names: string,
): Details | undefined {
  if (state.kind === "taking-over" || slotsOf(view, [volume]).length === 0) return undefined;
  if (hasLostPrimary(view, volume)) return notStarted(view, volume, { names, nowMs });
  const [failure] = needsConversion(view, volume) ? failedConversions(volume) : [];
  if (failure !== undefined)
    return {
      kind: "standby.conversion",
      severity: "warning",
      cause: `Volume ${volume.key} has no standby, because its move into the pool of ${currentCopy(volume)?.hostname ?? ""} failed: ${failure.message}`,
      remedy: `Remove that cause. The services go on with the unchanged volume, and Skep tries again after 5 minutes, and then more rarely. \`skep volume inspect ${volume.key}\` shows the attempts.`,
    };
  if (!("node" in state)) return missing(view, volume, names, state);
  if (state.obstacle !== undefined)
    return missing(view, volume, names, { kind: "none", reason: state.obstacle });
  if (lacksOnlyLease(volume, state)) {
    const reason = `its copy on ${nodeHostname(state.node)} is complete, but the lease of its primary is not in force`;
    return missing(view, volume, names, { kind: "none", reason });
  }
  return state.kind === "current" ? undefined : late(view, volume, { names, nowMs }, state);
}

/** The first transfer has ended, so its hours no longer apply. */
function lacksOnlyLease(volume: Volume, { error, kind, node }: WithNode): boolean {
  const { Received } = replicationReport(node, volume.key) ?? {};
  if (kind !== "copying" || error !== undefined || Received === undefined) return false;
  return Received.CopyID === currentCopy(volume)?.id;
}

function missing(
  view: StoreView,
  volume: Volume,
  names: string,
  { kind, reason }: Exclude<StandbyState, WithNode>,
): Details {
  const others = view.nodes().filter(({ id }) => id !== currentCopy(volume)?.nodeId);
  const mayReturn = (node: Node): boolean =>
    isInMaintenance(view, node) &&
    (hasSnapshots(node, volume) || node.id === volume.standby?.node?.id);
  const waitMs = others.some(mayReturn) ? MAINTENANCE_MS : MISSING_MS;
  return {
    kind: "standby.missing",
    severity: "warning",
    cause: `No standby could take over the ${names}: ${reason}`,
    remedy: `Remove that cause, or add a host on which the services fit. Skep then makes the standby by itself. See ${docsCommand("standbys")}.`,
    opensAfterMs: kind === "preparing" ? FIRST_COPY_MS : waitMs,
    causedBy: [...downNodeKeys(view, others), ...view.nodes().map(poolFindingKey)],
  };
}

function late(
  view: StoreView,
  volume: Volume,
  { names, nowMs }: { readonly names: string; readonly nowMs: number },
  { error, lateSinceMs, node }: WithNode,
): Details | undefined {
  const maxAgeMs = volume.standby?.maxAgeMs ?? 0;
  // Up to its limit, a late standby is still started.
  if (lateSinceMs !== undefined && nowMs - lateSinceMs <= maxAgeMs) return undefined;
  const hosts = [currentNode(view, volume), node].filter((host) => host !== undefined);
  const state =
    lateSinceMs === undefined
      ? "has no complete copy yet"
      : `is ${describeAge(lateSinceMs, nowMs)}, and would not be started by itself`;
  const isFirstTransfer = lateSinceMs === undefined && error === undefined;
  const waitMs = hosts.some((host) => isInMaintenance(view, host)) ? MAINTENANCE_MS : DAMPING_MS;
  return {
    kind: "standby.late",
    severity: "warning",
    cause: `The standby of the ${names} on ${nodeHostname(node)} ${state}${error === undefined ? "" : `: ${error}`}`,
    remedy: `Let ${currentCopy(volume)?.hostname ?? ""} reach ${nodeHostname(node)} on the port of skepd, usually 2377/tcp (${docsCommand("firewall")}), and check the disks and the network of both hosts. \`journalctl -u skepd\` shows each side. The standby then catches up by itself.`,
    opensAfterMs: isFirstTransfer ? FIRST_COPY_MS : waitMs,
    causedBy: hosts.map(poolFindingKey),
  };
}

interface Loss {
  readonly names: string;
  readonly nowMs: number;
}

/** It is no effect of the lost host's problem, because only a problem of its own shows its remedy. */
function notStarted(view: StoreView, volume: Volume, { names, nowMs }: Loss): Details | undefined {
  const recovery = recoveryOf(view, volume.key, nowMs);
  const moment = startableStandby(view, volume);
  if (recovery.kind !== "waits" || moment === undefined) return undefined;
  const primary = currentNode(view, volume);
  const host = currentCopy(volume)?.hostname ?? "";
  const isTooOld = nowMs - moment.takenAtMs > (volume.standby?.maxAgeMs ?? Infinity);
  const isMissing = currentCopy(volume)?.doubt === "missing";
  const loss = isMissing ? `A copy on ${host} is missing` : `Host ${host} is lost`;
  const repair = isMissing
    ? `If the Docker engine of ${host} has lost its disk, or the volume has moved to a host that is away, return that one`
    : `If ${host} can return soon, bring it back`;
  const subject = `${loss}, and the standby of the ${names} on ${nodeHostname(moment.node)} is not started`;
  const command = adviseStart(view, volume, moment.node);
  return {
    kind: "standby.waiting",
    severity: "critical",
    cause: isTooOld
      ? `${subject}, because it is ${describeAge(moment.takenAtMs, nowMs)}`
      : `${subject}: ${recovery.reason}`,
    remedy: `${repair}, which loses nothing. To go on without what the standby lacks, ${isTooOld || isMissing ? "" : "remove that cause, or "}run ${command}.`,
    ...(primary && isInMaintenance(view, primary) && { opensAfterMs: MAINTENANCE_MS }),
  };
}

function describeAge(takenAtMs: number, nowMs: number): string {
  const stepMs = AGE_STEPS_MS.findLast((ms) => nowMs - takenAtMs > ms) ?? 0;
  return `more than ${formatDuration(stepMs)} old (from ${formatUtc(takenAtMs)})`;
}
