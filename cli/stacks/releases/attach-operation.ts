/** Follows an operation that another command has begun. A deployment ends with its release, as in `skep deploy`. */
import type { Operation, OperationSummary } from "../../../shared/docker-api/operation.js";
import type { DeploymentResult } from "../../../shared/docker-api/release.js";
import { dataNote } from "../../../shared/model/release.js";
import { type CommandContext, printLine } from "../../context.js";
import type { Client } from "../../daemon/client.js";
import { CommandStatusError, EXIT_FAILED } from "../../errors.js";
import {
  followOperation,
  readOperation,
  reportResult,
  resultOf,
} from "../../operations/follow-operation.js";
import { unless } from "../../optional-answer.js";
import { humanDuration } from "../../output/human.js";
import { ofStack } from "../stack-objects.js";
import { resultLine } from "./history-view.js";
import { fullReport } from "./reports.js";

/** @throws ClusterError also if the operation has failed, and its undo has succeeded */
export async function attachOperation(context: CommandContext, reference: string): Promise<void> {
  const { client, clock, stderr } = context;
  const last = await lastOperationOf(client, reference);
  // A client that was lost early has begun no operation, so the last operation may be an old one.
  if (last?.EndedAt !== undefined) {
    const age = humanDuration(clock.wallMs() - Date.parse(last.EndedAt)).toLowerCase();
    printLine(stderr, `The last ${last.Kind} of ${reference} ended ${age} ago.`);
  }
  const { ID } = last ?? (await readOperation(client, reference));
  const ended = await follow(context, ID);
  if (ended.State === "failed") await reportFailure(context, ended);
  else if (ended.State === "succeeded" && isDeployment(ended))
    await reportDeployment(context, ended);
  else reportResult(context, ended);
}

/**
 * Finds the running or last operation on a subject. For a watch or an undo, it returns the
 * deployment to which that belongs, because a successful undo is not a success for the user.
 */
async function lastOperationOf(
  client: Client,
  subject: string,
): Promise<OperationSummary | undefined> {
  const all = await client.request("GET /skep/v1/operations", { query: { all: true, subject } });
  const changes = all.filter(({ Kind }) => Kind !== "watch");
  const last = changes.find(({ State }) => State === "running") ?? changes[0];
  if (last === undefined) return undefined;
  return all.find(({ NextID, State }) => State === "failed" && NextID === last.ID) ?? last;
}

function follow(context: CommandContext, id: string): Promise<Operation> {
  return followOperation(context, id, { onInterrupt: "detach" });
}

function isDeployment({ Kind }: Operation): boolean {
  return Kind === "deploy" || Kind === "rollback";
}

async function reportDeployment(context: CommandContext, deployment: Operation): Promise<void> {
  const { client } = context;
  const { NextID: watchId, Subject: stack } = deployment;
  const watch =
    watchId === undefined ? undefined : await unless("missing", readOperation(client, watchId));
  if (watch?.State === "failed") await reportFailure(context, watch);
  reportResult(context, deployment);
  const result = await presentRelease(client, stack);
  if (result === undefined) return;
  const services = await client.request("GET /services", ofStack(stack));
  await fullReport(context, {}).deployed({
    stack,
    specs: services.map(({ Spec }) => Spec),
    result,
  });
}

async function reportFailure(context: CommandContext, failed: Operation): Promise<never> {
  const { client, stderr, stdout } = context;
  printLine(stderr, resultOf(failed));
  if (failed.NextID !== undefined) {
    const undo = await follow(context, failed.NextID);
    reportResult(context, undo);
    const result = isDeployment(undo) ? await presentRelease(client, undo.Subject) : undefined;
    if (result !== undefined) printLine(stdout, resultLine(result));
    const note = result?.Release && dataNote(result.Release);
    if (note !== undefined) printLine(stdout, note);
  } else if (isDeployment(failed) || failed.Kind === "watch") {
    printLine(
      stderr,
      `For the present state of the stack, see \`skep history -p ${failed.Subject}\`.`,
    );
  }
  throw new CommandStatusError(EXIT_FAILED);
}

/** @returns undefined if the stack has been removed */
async function presentRelease(
  client: Client,
  stack: string,
): Promise<DeploymentResult | undefined> {
  const releases = await client.request("GET /skep/v1/stacks/:id/releases", { id: stack });
  const release = releases.findLast(({ Outcome }) => Outcome !== "running");
  return release && { IsStored: true, Release: release };
}
