/** What `skep deploy` and `skep stack deploy` print before, during and after a deployment. */
import { watchLines } from "../../../shared/describe-release.js";
import type { DeploymentResult } from "../../../shared/docker-api/release.js";
import type { RouteList } from "../../../shared/docker-api/routes.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import type { StackPlan } from "../../../shared/docker-api/stack-plan.js";
import { describeTimedCanaries } from "../../../shared/model/canary.js";
import { routesOf } from "../../../shared/model/route.js";
import { isAddressJob } from "../../../shared/model/schedule.js";
import { serviceName } from "../../../shared/model/service.js";
import { standbyNotice } from "../../../shared/model/standby/plan-words.js";
import { routesOfServices } from "../../../shared/rollout/core/route-waits.js";
import { type CommandContext, printLine } from "../../context.js";
import { secretValuesOf } from "../../flags/show-values.js";
import { reportAddressJobs } from "../../operations/address-jobs.js";
import type { FollowOptions } from "../../operations/follow-operation.js";
import { listRoutes, reportRoutes, type RouteWait, warnOfChains } from "../../operations/routes.js";
import { unless } from "../../optional-answer.js";
import { printAddresses, printRoutes } from "../addresses.js";
import type { DeployFlags } from "../deploy-flags.js";
import { neededHostsLine } from "../needed-hosts.js";
import { awaitNewStandbys } from "../new-standbys.js";
import { mentionProblems } from "../open-problems.js";
import { type PlannedDeployment, stackPlanSummary } from "../plan-stack.js";
import { resultLine } from "./history-view.js";

type Flags = Pick<DeployFlags, "quiet" | "show-values"> & Partial<Pick<DeployFlags, "detach">>;

interface DeployedStack {
  readonly stack: string;
  readonly specs: readonly ServiceSpec[];
  readonly result: DeploymentResult;
}

export interface DeployReport {
  /** Returns the warnings that are printed before a deployment, and also with `--plan`. */
  warnings(plan: StackPlan): readonly string[];
  planned(planned: PlannedDeployment): void;
  readonly progress: FollowOptions;
  deployed(deployed: DeployedStack): Promise<void>;
  /** Is called before the reason of the failure is printed. */
  failed?(stack: string): Promise<void>;
}

/** Addresses and URLs are a result and not progress, so `--quiet` prints them too. */
export function fullReport(context: CommandContext, flags: Flags): DeployReport {
  const { client, stdout } = context;
  let named: readonly string[] = [];
  let newStandbys: readonly string[] = [];
  return {
    warnings: ({ Warnings }) => Warnings,
    planned(planned) {
      newStandbys = awaitedStandbys(planned, flags);
      if (planned.plan.LacksRepository === true) named = ["backup.repository"];
      if (flags.quiet !== true) stdout.write(stackPlanSummary(planned, secretValuesOf(flags)));
    },
    progress: {
      // Only warnings are printed, because the plan has already named each change.
      showsLine: ({ IsWarning }) => IsWarning === true,
      ...(flags.quiet === true && { showsRow: () => false }),
    },
    async deployed({ result, specs, stack }) {
      await awaitNewStandbys(context, newStandbys, (line) => {
        if (flags.quiet !== true) printLine(stdout, line);
      });
      await warnOfChains(context, specs);
      const routes = await awaitedRoutes(context, flags, specs);
      // The line is only advice, so a failure to compute it does not fail the deployment.
      if (flags.detach !== true) {
        const line = await unless(
          "failed",
          neededHostsLine(client, stack, specs, routes?.Routes.length ? routes : undefined),
        );
        if (line !== undefined) printLine(stdout, line);
      }
      printLine(stdout, resultLine(result));
      if (result.Release !== undefined)
        for (const line of watchLines(result.Release)) printLine(stdout, line);
      printHolds(context, flags, { result, specs });
      await printAddresses(context, stack);
      if (routes === undefined) printRoutes(context, specs);
      else reportAwaited(context, routes, { isQuiet: false });
      await mentionProblems(context, stack, flags.detach === true ? "continues" : "ended", named);
    },
    failed: (stack) => mentionProblems(context, stack, "ended", named),
  };
}

/** Programs read the standard output of `stack deploy`, so it stays close to Docker's. */
export function dockerReport(context: CommandContext, flags: Flags): DeployReport {
  const isQuiet = flags.quiet === true;
  let newStandbys: readonly string[] = [];
  return {
    warnings: ({ NewStandbys, Services, Warnings }) => [
      ...(NewStandbys ? [standbyNotice(NewStandbys)] : []),
      ...Warnings,
      ...Services.flatMap(({ Losses = [] }) => Losses),
    ],
    planned(planned) {
      newStandbys = awaitedStandbys(planned, flags);
    },
    progress: { showsRow: () => !isQuiet },
    async deployed({ result, specs }) {
      await awaitNewStandbys(context, newStandbys, (line) => {
        if (!isQuiet) printLine(context.stderr, line);
      });
      await warnOfChains(context, specs);
      const routes = await awaitedRoutes(context, flags, specs);
      if (routes !== undefined) reportAwaited(context, routes, { isQuiet });
      printHolds(context, flags, { result, specs });
    },
  };
}

function awaitedStandbys({ plan }: PlannedDeployment, flags: Flags): readonly string[] {
  if (flags.detach === true) return [];
  const moved = (plan.VolumeMoves ?? []).flatMap(({ Volumes }) => Volumes);
  return [...(plan.NewStandbys?.Volumes ?? []), ...moved];
}

/** The routes and address jobs for which the deployment has waited. */
async function awaitedRoutes(
  { client }: CommandContext,
  flags: Flags,
  specs: readonly ServiceSpec[],
): Promise<RouteList | undefined> {
  const awaited = specs.filter((spec) => routesOf(spec).length > 0 || isAddressJob(spec));
  if (flags.detach === true || awaited.length === 0) return undefined;
  return routesOfServices(await listRoutes(client), awaited.map(serviceName));
}

function reportAwaited(
  context: CommandContext,
  routes: RouteList,
  output: Pick<RouteWait, "isQuiet">,
): void {
  reportAddressJobs(context, routes, output);
  if (routes.Routes.length > 0) reportRoutes(context, routes, output);
}

/** Names the updates that hold at their canaries. Without `--quiet`, the progress shows them. */
function printHolds(
  { stderr }: CommandContext,
  flags: Flags,
  { result, specs }: Omit<DeployedStack, "stack">,
): void {
  if (flags.quiet !== true || flags.detach === true) return;
  for (const { Name } of result.Release?.Services.filter(({ HasCanaries }) => HasCanaries) ?? []) {
    const timed = describeTimedCanaries(specs.find((spec) => spec.Name === Name) ?? {});
    const next = timed ?? `run \`skep service promote ${Name}\` or \`skep service abort ${Name}\``;
    printLine(stderr, `An update holds at its canaries: ${next}`);
  }
}
