/** What `skep run` refuses or points out because of the state of the deployed service. */
import type { Release } from "../../shared/docker-api/release.js";
import type { Service } from "../../shared/docker-api/service-spec.js";
import { writtenSources } from "../../shared/model/hand-overs.js";
import { isJob, serviceName } from "../../shared/model/service.js";
import { type CommandContext, printLine } from "../context.js";
import { UsageError } from "../errors.js";
import { unless } from "../optional-answer.js";
import { findLiveTasks } from "../stacks/live-tasks.js";

/**
 * Checks that the service's own command can be run without corrupting the data of a running task.
 * @throws UsageError if a task writes to the service's volumes
 */
export async function checkNoSecondServer(
  context: CommandContext,
  { ID, Spec: spec }: Service,
): Promise<void> {
  const sources = writtenSources(spec.TaskTemplate);
  if (isJob(spec) || sources.length === 0) return;
  const tasks = await findLiveTasks(context.client, { service: [ID] });
  if (!tasks.some(({ Status }) => ["starting", "running"].includes(Status.State))) return;
  throw new UsageError(
    `${serviceName(spec)} is running and writes to ${sources.join(", ")}, which a second server could corrupt: add the command to run; to insist, give the service's own command explicitly`,
  );
}

/** Prints a note if the service's spec is newer than what most of the stack runs. */
export async function noteNewerSpec(
  { client, stderr }: CommandContext,
  stack: string,
  { Spec: spec, UpdateStatus }: Service,
): Promise<void> {
  const name = serviceName(spec);
  if (UpdateStatus?.Canaries !== undefined)
    printLine(
      stderr,
      `The update of ${name} holds at canaries: the command gets their image and settings, not the stable ones`,
    );
  const { Condition = "any" } = spec.TaskTemplate?.RestartPolicy ?? {};
  if (!isJob(spec) && Condition === "any") return;
  const releases = client.request("GET /skep/v1/stacks/:id/releases", { id: stack });
  const undone = undoneRelease((await unless("failed", releases)) ?? [], name);
  if (undone !== undefined)
    printLine(stderr, `The rollback has left ${name} as it was in the undone release ${undone}`);
}

/**
 * Returns the number of the release that the job's spec comes from, if the stack has since been
 * rolled back to a release in which the job was different.
 */
function undoneRelease(releases: readonly Release[], job: string): number | undefined {
  const digestIn = (release: Release | undefined): string | undefined =>
    release?.Services.find(({ Name }) => Name === job)?.Digest;
  const last = releases.findLast(({ Outcome }) => Outcome !== "found");
  // The target of a rollback may be a rollback, too.
  let target = last;
  for (const release of releases.toReversed())
    if (release.Number === target?.RollbackOf) target = release;
  const digest = digestIn(last);
  if (digest === undefined || digest === digestIn(target)) return undefined;
  return releases.findLast(
    (release) => release.RollbackOf === undefined && digestIn(release) === digest,
  )?.Number;
}
