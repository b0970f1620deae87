/** Collects what `skep status` shows. A failure is a part of the result, so that it is never taken for health. */
import { childController } from "../../shared/async/signals.js";
import { SECOND_MS } from "../../shared/core/time.js";
import type { BackupList, BackupStatus } from "../../shared/docker-api/backups.js";
import type { HostSummary, StackSummary } from "../../shared/docker-api/overview.js";
import type { Problem, Severity } from "../../shared/docker-api/problem.js";
import { ClusterError, UnavailableError } from "../../shared/errors/cluster-error.js";
import { NO_LEADER_REMEDY, worstSeverity } from "../../shared/model/status-text.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { CommandContext } from "../context.js";
import type { Client } from "../daemon/client.js";
import { DaemonResponseError } from "../errors.js";
import type { MissingSafeguard, Safeguard } from "../features/feature.js";
import { CLI_FEATURES } from "../features/features.js";
import { withNextStep } from "../help/next-steps.js";
import { omitUndefined } from "../omit-undefined.js";
import { isUnknownRoute, unless } from "../optional-answer.js";
import { compareNaturally } from "../output/human.js";
import { missingSafeguards } from "./missing-safeguards.js";

/** A manager waits up to 25 s for a leader, and then gives a better reason than this limit. */
const ANSWER_LIMIT_MS = 30 * SECOND_MS;

export interface StatusReport {
  readonly status: ClusterStatus;
  readonly safeguards: readonly Safeguard[];
}

/** The output of `--format json`. A known status also has the fields of the features' safeguards. */
export type ClusterStatus = KnownStatus | UnknownStatus;

export interface KnownStatus {
  readonly State: Severity | "ok";
  readonly Problems: readonly Problem[];
  readonly Pending: readonly Problem[];
  readonly Hosts: readonly HostSummary[];
  readonly Stacks: readonly StackSummary[];
  readonly Backups: BackupSummary;
  /** What the cluster lacks for production. It does not count for `State`. */
  readonly Missing: readonly MissingSafeguard[];
}

export interface UnknownStatus {
  readonly State: "unknown";
  readonly Reason: string;
  readonly Remedy?: string;
}

type VolumeSummary = Pick<
  BackupStatus,
  "Archive" | "LastGoodAt" | "Name" | "NextAt" | "RestoredCopy"
>;

export interface BackupSummary {
  readonly HasRepository: boolean;
  readonly Volumes: readonly VolumeSummary[];
}

export async function readStatus({
  client,
  clock,
  interrupted,
}: CommandContext): Promise<StatusReport> {
  using requests = childController(interrupted);
  const timer = clock.after(ANSWER_LIMIT_MS, () => {
    const seconds = ANSWER_LIMIT_MS / SECOND_MS;
    requests.abort(
      new UnavailableError(
        `The manager at ${client.address} has not answered within ${seconds} s.`,
      ),
    );
  });
  try {
    return await askManager(client.with({ signal: requests.signal }), clock);
  } catch (error) {
    if (interrupted.aborted || !(error instanceof ClusterError)) throw error;
    return { status: { State: "unknown", ...explain(error) }, safeguards: [] };
  } finally {
    timer.cancel();
  }
}

async function askManager(client: Client, clock: Clock): Promise<StatusReport> {
  const { Open, Pending } = await client.request("GET /skep/v1/problems");
  const [hosts, stacks, backups, safeguards, volumes, services, webhooks, routes, swarm] =
    await Promise.all([
      client.request("GET /skep/v1/overview/hosts"),
      client.request("GET /skep/v1/overview/stacks"),
      client.request("GET /skep/v1/backups"),
      readSafeguards(client, clock),
      // These only serve the hints, so their failure must not make the state unknown.
      unless("failed", client.request("GET /skep/v1/volumes")),
      unless("failed", client.request("GET /services")),
      unless("failed", client.request("GET /skep/v1/webhooks")),
      unless("failed", client.request("GET /skep/v1/routes")),
      unless("failed", client.request("GET /swarm")),
    ]);
  const fields = safeguards.flatMap((safeguard) => Object.entries(safeguard.fields ?? {}));
  const hints = safeguards.map(({ missing }) => missing);
  const status: KnownStatus = {
    State: worstSeverity(Open) ?? "ok",
    Problems: Open,
    Pending,
    Hosts: hosts.toSorted((a, b) => compareNaturally(a.Name, b.Name)),
    Stacks: stacks,
    Backups: summarizeBackups(backups),
    ...Object.fromEntries(fields),
    Missing: missingSafeguards(
      { stacks, backups, volumes, services, webhooks, routes, swarm, hostCount: hosts.length },
      hints,
    ),
  };
  return { status, safeguards };
}

function readSafeguards(client: Client, clock: Clock): Promise<Safeguard[]> {
  return Promise.all(
    CLI_FEATURES.flatMap(({ readSafeguard }) => readSafeguard?.(client, clock) ?? []),
  );
}

function summarizeBackups({ Repository, Volumes }: BackupList): BackupSummary {
  return {
    HasRepository: Repository !== undefined,
    Volumes: Volumes.filter(({ HasPolicy }) => HasPolicy).map(
      ({ Archive, LastGoodAt, Name, NextAt, RestoredCopy }) => ({
        Name,
        ...omitUndefined({ LastGoodAt, NextAt, Archive, RestoredCopy }),
      }),
    ),
  };
}

function explain(error: ClusterError): Omit<UnknownStatus, "State"> {
  if (isUnknownRoute(error))
    return {
      Reason: "A manager has an earlier release of Skep, which keeps no list of problems.",
      Remedy:
        "Run `skep cluster upgrade`. Until then, use `skep cluster check` and `skep service ls`.",
    };
  if (!(error instanceof DaemonResponseError)) return { Reason: withNextStep(error.message) };
  if (error.daemonCode !== "no-leader") return { Reason: error.daemonMessage };
  return { Reason: error.daemonMessage, Remedy: NO_LEADER_REMEDY };
}
