/**
 * Ends a rollout early when a failed version has left a service without a task that serves, as after a stop-first
 * update. Each further second of waiting is then a second of outage.
 */
import { writtenMount } from "../../../../../shared/model/default-order.js";
import type { Service } from "../../../../../shared/model/service.js";
import type { ServiceState, ServiceStates } from "../../../../../shared/rollout/core/rollout.js";
import { findRecord } from "../../../../store/records/core/read-records.js";
import { runsOnce } from "../../releases/core/migrations.js";
import type { StageInput } from "./deployment-step.js";
import { canServe } from "./lost-hosts.js";
import { changedServices } from "./stage.js";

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
  // An undo must not interrupt a migration, or a database that is upgrading its data.
  if (starting.some((service) => mayChangeData(input, service))) return new Map();
  const changed = changedServices(plan);
  const outages = new Map<string, ServiceState>();
  for (const service of services) {
    const { Name: name = "" } = service.frame;
    const present = stateOf(service);
    if (present?.kind === "failed" && changed.has(name) && isDown(input, service))
      outages.set(name, present);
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
