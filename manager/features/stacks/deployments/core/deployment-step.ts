/** The input of the deployments' planner, and the steps that it returns. */
import { SECOND_MS } from "../../../../../shared/core/time.js";
import type { ImportedDirectory } from "../../../../../shared/docker-api/deployment.js";
import type {
  LogLine,
  Operation,
  OperationRow,
} from "../../../../../shared/docker-api/operation.js";
import type { DeploymentEnd, Release } from "../../../../../shared/docker-api/release.js";
import type {
  RouteList,
  RouteProbe,
  RouterStatus,
} from "../../../../../shared/docker-api/routes.js";
import type { NodeId } from "../../../../../shared/model/ids.js";
import { canonicalText } from "../../../../../shared/model/stable-hash.js";
import type { SnapshotOrder } from "../../../../../shared/model/standby/standby-orders.js";
import type {
  DeploymentFailure,
  DeploymentState,
} from "../../../../../shared/records/deployment.js";
import type { Volume } from "../../../../../shared/records/volume.js";
import type { Move, VolumeOperation } from "../../../../../shared/records/volume-operation.js";
import type { ServiceStates } from "../../../../../shared/rollout/core/rollout.js";
import type { Progress } from "../../../../leader/operations/core/progress.js";
import {
  type PlanningInput,
  type Step,
  waitUpTo,
} from "../../../../leader/operations/core/step.js";
import type { ExplainedFailure } from "../../releases/watch/core/plan-watch.js";
import type { Action, StagedPlan, StagedService } from "./stage.js";

/** A waiting planner polls, because the reports of routers and the silence of a node cause no event in the store. */
const POLL_MS = 100;
/** A wait that is shorter than this is routine: a terminal shows it, and a log does not. */
export const ROUTINE_WAIT_MS = 30 * SECOND_MS;
const WAITING_ROW = "waiting";

export type DeploymentStep = Step<DeploymentWrites, DeploymentEffect>;

/** The writes of one transaction. They are made in the order of these fields. */
export interface DeploymentWrites extends Progress {
  readonly plan?: StagedPlan;
  readonly action?: Action;
  readonly data?: DataWrites;
  readonly state?: Partial<DeploymentState>;
  /** The fault of a host is over, and the stage is observed anew. */
  readonly retries?: true;
  readonly end?: DeploymentEnding;
}

/** The writes that concern the stack's volumes. */
export interface DataWrites {
  /** These services are written before their turn, because their volumes move or are created now. */
  readonly sharers?: readonly StagedService[];
  /** A move that may commit, now that the specs are written. */
  readonly releasedMove?: Move;
  readonly begun?: VolumeOperation;
  readonly volumes?: readonly Volume[];
  /** What the running rollback has done with the data. */
  readonly release?: Pick<Release, "Data" | "HasRestoredData" | "Migrations" | "OffersSnapshot">;
}

export interface DeploymentEnding {
  /** The outcome `refused` means that nothing has changed, and that no release is stored. */
  readonly outcome: DeploymentEnd["Outcome"];
  readonly message?: string;
  readonly lastLines?: readonly string[];
}

export type DeploymentEffect =
  | { readonly kind: "dry-run" }
  | { readonly kind: "probe"; readonly url: string; readonly routers: readonly RouterStatus[] }
  | { readonly kind: "snapshot"; readonly nodeId: NodeId; readonly order: SnapshotOrder }
  | { readonly kind: "import"; readonly nodeId: NodeId; readonly directory: ImportedDirectory }
  | { readonly kind: "last-lines"; readonly failure: DeploymentFailure };

export type RouterProbe = RouteProbe & { readonly host: string };

export interface DeploymentAnswer {
  readonly plan?: StagedPlan;
  readonly probes?: readonly RouterProbe[];
  readonly explained?: ExplainedFailure;
}

/** What this leader has seen of the present stage. The next leader observes it anew. */
export interface StageObservations {
  readonly stage: number;
  readonly retriedAtMs: number | undefined;
  readonly states: ServiceStates;
  /** A number that grows as the services of the stage make progress. */
  readonly progress: number;
  /** How many updates of the stage wait for a database or a host. The end of such a wait is progress. */
  readonly waitingCount: number;
  /** When the stage began, or last made progress. */
  readonly progressAtMs: number;
  /** The services are not observed again before this time. */
  readonly nextAtMs: number;
  /** The store's sequence number at the last observation. */
  readonly sequence: number;
}

export interface DeploymentInput extends PlanningInput<DeploymentAnswer> {
  readonly operation: Operation;
  readonly epoch: number;
  readonly state: DeploymentState;
  /** The plan is undefined until the dry run has ended. */
  readonly plan: StagedPlan | undefined;
  readonly routes: () => RouteList;
  readonly newId: () => string;
}

export interface StageInput extends DeploymentInput {
  readonly plan: StagedPlan;
  readonly seen: StageObservations;
}

/** Ends the present stage with these writes. */
export function nextStage(
  { operation, state }: StageInput,
  writes: DeploymentWrites = {},
): DeploymentStep {
  return {
    kind: "change",
    name: `stage ${state.stage}`,
    rows: serviceRows(operation),
    ...writes,
    state: { ...writes.state, stage: state.stage + 1, deployed: [] },
  };
}

export function waitedMs({ nowMs, seen }: StageInput): number {
  return nowMs - seen.progressAtMs;
}

/** @returns undefined once the wait for this reason has lasted `limitMs`; earlier waits of the stage do not count */
export function waitAtMost(
  input: StageInput,
  reason: string,
  limitMs: number,
): DeploymentStep | undefined {
  return waitUpTo(input, reason, limitMs) && waitFor(input, reason);
}

/** Fails the deployment in a way that an undo would not repair. */
export function failAndKeep(message: string, reasonToKeep: string): DeploymentStep {
  return { kind: "change", state: { failure: { message, services: [], reasonToKeep } } };
}

export function warning(text: string): LogLine {
  return { Text: `WARNING: ${text}`, IsWarning: true };
}

/** Waits, and shows what another operation does meanwhile. A log gets its steps only once the wait is no longer routine. */
export function waitForOperation(
  input: StageInput,
  what: string,
  { progress, step }: VolumeOperation,
): DeploymentStep {
  const row = {
    Name: WAITING_ROW,
    Text: step === "waiting" ? what : `${what}: ${step}`,
    ...(waitedMs(input) < ROUTINE_WAIT_MS && { PlainText: what }),
    ...(progress && { Progress: { Bytes: progress.bytes, TotalBytes: progress.totalBytes } }),
  };
  const rowsChange = showRows(input, [...serviceRows(input.operation), row]);
  return rowsChange ?? { kind: "wait", name: what, wakeInMs: POLL_MS };
}

/** @param reason completes "waiting: " */
export function waitFor(input: StageInput, reason: string): DeploymentStep {
  const row = { Name: WAITING_ROW, Text: reason, IsRoutine: waitedMs(input) < ROUTINE_WAIT_MS };
  const rowsChange = showRows(input, [...serviceRows(input.operation), row]);
  return rowsChange ?? { kind: "wait", name: reason, wakeInMs: POLL_MS };
}

/** @returns undefined if the operation already has these rows */
export function showRows(
  { operation }: StageInput,
  rows: readonly OperationRow[],
): DeploymentStep | undefined {
  return canonicalText(rows) === canonicalText(operation.Rows)
    ? undefined
    : { kind: "change", name: "rows", rows };
}

export function serviceRows({ Rows }: Operation): OperationRow[] {
  return Rows.filter(({ Name }) => Name !== WAITING_ROW);
}
