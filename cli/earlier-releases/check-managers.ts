/** Keeps settings from reaching a leader of a release up to 0.3.0, which would accept them as plain labels. */
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { managersSupportProblem } from "../../shared/model/option-support.js";
import {
  ADDRESS_JOB_FORMAT,
  isAddressJob,
  SCHEDULE_FORMAT,
  SCHEDULE_LABELS,
} from "../../shared/model/schedule.js";
import type { Client } from "../daemon/client.js";
import { PartialFailureError, UsageError } from "../errors.js";

/**
 * Such a leader would run a scheduled job at once.
 * Only the leader is checked. A leader that knows schedules checks the other managers itself.
 * @throws PartialFailureError
 */
export async function checkLeaderKnowsSchedules(client: Client, spec: ServiceSpec): Promise<void> {
  if (spec.Labels?.[SCHEDULE_LABELS.cron] === undefined) return;
  const nodes = await client.request("GET /nodes");
  const leader = nodes.find(({ ManagerStatus }) => ManagerStatus?.Leader === true)?.Description;
  const format = isAddressJob(spec) ? ADDRESS_JOB_FORMAT : SCHEDULE_FORMAT;
  if (leader === undefined || (leader.Release?.StateFormat ?? 1) >= format) return;
  throw new PartialFailureError([
    `a schedule needs a newer release of Skep on every manager; update ${leader.Hostname ?? "the leader"} first`,
  ]);
}

/** Such a leader would ignore the options of containers. @throws UsageError */
export async function checkManagersKnowOptions(client: Client): Promise<void> {
  const nodes = await client.request("GET /nodes");
  const managers = nodes.filter(({ ManagerStatus }) => ManagerStatus !== undefined);
  const refusal = managersSupportProblem(managers.map(({ Description }) => Description));
  if (refusal !== undefined) throw new UsageError(refusal);
}
