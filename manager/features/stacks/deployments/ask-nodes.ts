/** Asks the nodes, for a deployment, whether a route answers and what failed tasks printed last. */
import { abortable, childController } from "../../../../shared/async/signals.js";
import { SECOND_MS } from "../../../../shared/core/time.js";
import type { RouteProbe, RouterStatus } from "../../../../shared/docker-api/routes.js";
import { UnavailableError } from "../../../../shared/errors/cluster-error.js";
import { formatLastLines, LAST_LINES_COUNT } from "../../../../shared/last-lines.js";
import { type CheckedContainer, failedCheck } from "../../../../shared/model/container-health.js";
import type { NodeId } from "../../../../shared/model/ids.js";
import { isJob, serviceName } from "../../../../shared/model/service.js";
import { shortName, stackOf } from "../../../../shared/model/stack.js";
import type { Task } from "../../../../shared/model/task.js";
import type { Clock } from "../../../../shared/ports/clock.js";
import type { Logger } from "../../../../shared/ports/logger.js";
import type { DeploymentFailure } from "../../../../shared/records/deployment.js";
import { storedSecretsToMask } from "../../../../shared/secrets-to-mask.js";
import { showFailure } from "../../../api/services/core/explain/show-explanation.js";
import type { LogReader } from "../../../dispatcher/node-access/logs/log-reader.js";
import { probeRoute } from "../../../dispatcher/node-access/tunnels/probe-route.js";
import { callEngine } from "../../../dispatcher/node-access/tunnels/task-exec.js";
import type { Tunnels } from "../../../dispatcher/node-access/tunnels/tunnels.js";
import type { FeatureMemory } from "../../../leader/core/feature-memory.js";
import {
  explainService,
  type ServiceExplanation,
} from "../../../orchestration/explain/core/explain-service.js";
import { taskName } from "../../../orchestration/explain/core/task-name.js";
import { dryRunInput, type DryRunSource } from "../../../orchestration/explain/dry-run-input.js";
import type { OrchestrationFeature } from "../../../orchestration/orchestrator/core/orchestration-feature.js";
import type { ExplainedFailure } from "../releases/watch/core/plan-watch.js";
import type { RouterProbe } from "./core/deployment-step.js";
import { describeFailure, type FailedTaskReport } from "./core/describe-failure.js";

/** An application may answer 503 for a while after it has opened its port. */
const PROBE_LIMIT_MS = 30 * SECOND_MS;
const PROBE_PAUSE_MS = 500;
/** The reading of a task's last lines delays the undo, so it has a short limit. */
const READ_LIMIT_MS = 5 * SECOND_MS;
/** A failed release stores the last lines of at most this many services. */
const SERVICES_READ_MAX = 3;

export interface NodeAsker {
  readonly features: readonly OrchestrationFeature[];
  readonly manager: DryRunSource & {
    readonly memory: FeatureMemory;
    readonly tunnels: Pick<Tunnels, "open">;
    readonly logs: Pick<LogReader, "lastLines">;
  };
  readonly clock: Clock;
  readonly logger: Logger;
}

export async function probeUntilAnswered(
  { clock, manager }: NodeAsker,
  { Hostname: host, NodeID }: RouterStatus,
  url: string,
  signal: AbortSignal,
): Promise<RouterProbe> {
  const deadlineMs = clock.nowMs() + PROBE_LIMIT_MS;
  const ask = (): Promise<RouteProbe> =>
    abortable(probeRoute(manager.tunnels, NodeID as NodeId, url), signal);
  let probe = await ask();
  while (probe.Outcome === "failed" && clock.nowMs() < deadlineMs) {
    await clock.sleep(PROBE_PAUSE_MS, signal);
    const next = await ask();
    // A failure stands until the route has answered.
    if (next.Outcome !== "untried") probe = next;
  }
  return { ...probe, host };
}

/** Adds the causes and the last lines of failed tasks. If a node does not answer, the failure is reported without them. */
export async function explainFailure(
  asker: NodeAsker,
  { message, services }: Pick<DeploymentFailure, "message" | "services">,
  signal: AbortSignal,
): Promise<ExplainedFailure> {
  const { manager } = asker;
  const explanations = services
    .slice(0, SERVICES_READ_MAX)
    .map((name) => manager.store.committed.serviceByName(name))
    .filter((service) => service !== undefined)
    .map((service) => explainService(dryRunInput(asker, manager), service));
  // A failed update may have stopped the tasks that worked.
  const outages = explanations
    .filter(
      ({ running, service }) => service.revision > 1 && running === 0 && !isJob(service.frame),
    )
    .map(({ service }) => `No task of ${serviceName(service.frame)} is running now.`);
  const reports = await Promise.all(
    explanations.map((explanation) => reportOf(asker, explanation, signal)),
  );
  const described = describeFailure(
    message,
    reports.filter((report) => report !== undefined),
  );
  return {
    ...described,
    lastLines: [...described.lastLines, ...outages].map((line) => `  ${line}`),
  };
}

async function reportOf(
  asker: NodeAsker,
  { failure, service, tasks }: ServiceExplanation,
  signal: AbortSignal,
): Promise<FailedTaskReport | undefined> {
  const view = asker.manager.store.committed;
  const name = serviceName(service.frame);
  const task =
    failure ?? tasks.find((explained) => explained.task.status.state === "starting")?.task;
  if (task === undefined) return undefined;

  const error = task.status.error?.replaceAll(/\s*\n\s*/g, " ") ?? "";
  const container = view.revision(service.id, task.revision)?.template.ContainerSpec;
  const composeName = shortName(stackOf(service), name);
  // The full name of a job's task counts from 0, and so differs from its name in `skep ps`.
  const shownName = service.frame.Mode?.ReplicatedJob
    ? `${composeName}.${task.slot}`
    : taskName(view, task);
  let cause = failure && showFailure(view, failure, shownName).Words;
  if (cause === undefined) {
    const inspected = await readWithinLimit(asker, signal, (limited) =>
      inspectContainer(asker, task, limited),
    );
    const check = failedCheck(inspected, storedSecretsToMask(view, container));
    cause =
      check === undefined
        ? `${shownName} is ${error || "still starting"}`
        : `${shownName} is not healthy yet: ${check}`;
  }
  const lines = await readWithinLimit(asker, signal, (limited) =>
    asker.manager.logs.lastLines(task.id, LAST_LINES_COUNT, limited),
  );
  const [masked = "", ...output] = formatLastLines({
    service: name,
    container,
    state: view,
    cause,
    log: lines?.join("\n") ?? "",
  });
  return { service: composeName, error, cause: masked, output };
}

async function inspectContainer(
  { clock, manager: { tunnels } }: NodeAsker,
  { nodeId, status }: Task,
  signal: AbortSignal,
): Promise<CheckedContainer | undefined> {
  if (nodeId === undefined || status.container === undefined) return undefined;
  const path = `/containers/${status.container.containerId}/json`;
  return await callEngine<CheckedContainer>({ clock, signal, tunnels }, nodeId, path);
}

/** @returns undefined if the read fails or takes too long */
async function readWithinLimit<T>(
  { clock, logger }: NodeAsker,
  signal: AbortSignal,
  read: (limited: AbortSignal) => Promise<T>,
): Promise<T | undefined> {
  using limit = childController(signal);
  const timer = clock.after(READ_LIMIT_MS, () =>
    limit.abort(new UnavailableError("the node does not answer")),
  );
  try {
    return await abortable(read(limit.signal), limit.signal);
  } catch (error) {
    logger.debug({ error }, "the output of a failed task cannot be read");
    return undefined;
  } finally {
    timer.cancel();
  }
}
