/**
 * Ends a rollout early when a failed version has left a service without a task that serves, as after a stop-first
 * update. Each further second of waiting is then a second of outage.
 */
import { SECOND_MS } from "../../../shared/core/time.js";
import { writtenMount } from "../../../shared/model/default-order.js";
import type { Service } from "../../../shared/model/service.js";
import { READY } from "../../../shared/model/settings/table/ready.js";
import type { Task } from "../../../shared/model/task.js";
import type { ServiceState, ServiceStates } from "../../../shared/rollout/core/rollout.js";
import { findRecord } from "../../records/core/read-records.js";
import { runsOnce } from "../../releases/core/migrations.js";
import type { StageInput } from "./deployment-step.js";
import { canServe, failedTasks } from "./lost-hosts.js";
import { changedServices } from "./stage.js";

/**
 * A program that is still starting does not listen, or answers 503, so 10 s of wrong answers are enough.
 * This time counts from the agent's report, which comes after 2 s.
 */
const WRONG_ANSWER_MS = 8 * SECOND_MS;

/** @returns the states of the services that have failed and do not serve. It is empty if the rollout must go on. */
export function failedOutages(input: StageInput): ServiceStates {
  const { plan, seen, state, view } = input;
  if (state.undo === "never") return new Map();
  const services = [...seen.states.keys()]
    .map((name) => view.serviceByName(name))
    .filter((service) => service !== undefined);
  const stateOf = ({ frame }: Service): ServiceState | undefined =>
    seen.states.get(frame.Name ?? "");
  const starting = services.filter((service) => stateOf(service)?.kind === "deployed");
  const changed = changedServices(plan);
  const outages = new Map<string, ServiceState>();
  for (const service of services) {
    const { Name: name = "" } = service.frame;
    const present = stateOf(service);
    if (present?.kind === "converged" || !changed.has(name) || !isDown(input, service)) continue;
    const others = starting.filter((other) => other !== service);
    // An undo must not interrupt a migration, or a database that is upgrading its data.
    if (others.some((other) => mayChangeData(input, other))) continue;
    if (present?.kind === "failed") outages.set(name, present);
    // The answers may be wrong only until another service is ready.
    const task = others.length === 0 ? wronglyAnswering(input, service) : undefined;
    if (present?.kind === "deployed" && task !== undefined)
      outages.set(name, { kind: "failed", reason: describeWrongAnswer(task) });
  }
  return outages;
}

/** Whether the update has taken the service down, and an undo would follow its failure. */
function isDown({ operation, view }: StageInput, service: Service): boolean {
  if (service.update === undefined || runsOnce(view, service) || canServe(view, service))
    return false;
  const { Source } = findRecord(view, "deployment", operation.Subject)?.facts.release ?? {};
  return Source?.Services.find(({ Name }) => Name === service.frame.Name)?.Pauses !== true;
}

function mayChangeData({ view }: StageInput, service: Service): boolean {
  const { template } = view.revision(service.id, service.revision) ?? {};
  const hasAnonymousVolumes = view
    .tasksOfService(service.id)
    .some((task) => task.inheritedVolumes !== undefined);
  return runsOnce(view, service) || writtenMount(template) !== undefined || hasAnonymousVolumes;
}

function wronglyAnswering({ atMs, view }: StageInput, service: Service): Task | undefined {
  const { template } = view.revision(service.id, service.revision) ?? {};
  if (READY.read(template?.ContainerSpec?.Labels).deadline !== undefined) return undefined;
  return failedTasks(view, service).find(({ status, updatedAtMs }) => {
    const reason = status.notReady?.reason;
    const isWrong = reason === "server-error" || reason === "wrong-answer";
    return isWrong && atMs - updatedAtMs >= WRONG_ANSWER_MS;
  });
}

function describeWrongAnswer({ status }: Task): string {
  return `no task serves, and the new one is ${status.error ?? "not ready"}. If it only needs more time, set x-ready.deadline in its Compose file`;
}
