/** The plan of a deployment: all of it is checked before anything changes, and `--plan` prints it. */
import type { SecretValues } from "../../shared/differences.js";
import type { DeploymentPlan, WantedRelease } from "../../shared/docker-api/deployment.js";
import type { FileStep, ServiceStep } from "../../shared/docker-api/stack-plan.js";
import { swapsRecipe } from "../../shared/model/recipe.js";
import { hasSwitch } from "../../shared/model/route-moves.js";
import { standbyLines } from "../../shared/model/standby/plan-words.js";
import { parseStoreReference } from "../../shared/model/stored-image.js";
import { moveLines } from "../../shared/plan-text/route-moves.js";
import { changesInFull, changesInShort } from "../../shared/plan-text/service-changes.js";
import { volumeMoveLines } from "../../shared/plan-text/volume-moves.js";
import type { CommandContext } from "../context.js";
import { planPage } from "../output/plan-page.js";
import { clientAddressWarnings } from "./compose/client-addresses.js";
import { missingLabelWarnings } from "./compose/compose-labels.js";
import { awaitFreedSubnets } from "./compose/freed-subnets.js";
import { type EncryptionPlan, hasEncryption } from "./core/default-encryption.js";
import { disagreementWarnings } from "./core/directory-declarations.js";
import {
  importLines,
  newVolumeLines,
  withSeededConversions,
} from "./directories/describe-volumes.js";
import { encryptionOf } from "./encryption.js";
import { withGeneratedSecrets } from "./generated-secrets.js";
import { interruptionLines, withModeChange, withRecipeMove } from "./interruptions.js";
import { findOrphans, type Orphan } from "./orphans.js";
import type { StackSpec } from "./specs/stack-spec.js";
import { ofStack } from "./stack-objects.js";
import { type ReadStack, wantedRelease } from "./wanted-release.js";

export interface PlannedDeployment {
  /** The stack, including the secrets that this deployment generates. */
  readonly stack: StackSpec;
  readonly wanted: WantedRelease;
  readonly plan: DeploymentPlan;
  readonly orphans: readonly Orphan[];
  /** The lines about the volumes that take the place of directories. */
  readonly newVolumes: readonly string[];
  /** The lines about databases, whose images a plan does not build. */
  readonly recipeLines: readonly string[];
  /** The name of the ingress network, if its encryption is switched on before the deployment. */
  readonly encryptsIngress?: string | undefined;
}

/** @throws DaemonResponseError with the first change that the cluster would refuse */
export async function planStack(
  context: CommandContext,
  read: ReadStack,
): Promise<PlannedDeployment> {
  const { client } = context;
  const [existing, stack] = await Promise.all([
    client.request("GET /services", ofStack(read.stack.name)),
    withGeneratedSecrets(client, read.stack),
  ]);
  const written = await wantedRelease(context, { ...read, stack }, existing);
  const { Networks: missing = [] } = written;
  const isCompose = read.project.readAs === "compose";
  if (isCompose) await awaitFreedSubnets(context, missing);
  // `stack deploy` keeps Swarm's default.
  const encryption: EncryptionPlan = isCompose
    ? await encryptionOf(client, stack.networks.created, missing)
    : { networks: missing, warnings: [] };
  const wanted = { ...written, Networks: [...encryption.networks] };
  const plan = await client.request("POST /skep/v1/stacks/:id/deployments/plan", {
    id: stack.name,
    body: wanted,
  });
  const steps = plan.Services.map((step) => {
    const before = existing.find(({ Spec }) => Spec.Name === step.Plan.Name);
    const after = wanted.Services.find(({ Spec }) => Spec.Name === step.Plan.Name);
    if (before && after && swapsRecipe(before.Spec, after.Spec)) return withRecipeMove(step);
    return step.Do === "create" && before && after
      ? withModeChange(step, before.Spec, after.Spec)
      : step;
  });
  const specs = wanted.Services.map(({ Spec }) => Spec);
  const standbys = plan.NewStandbys && {
    NewStandbys: withSeededConversions(plan.NewStandbys, read.directories, specs),
  };
  const warnings = [
    ...stack.warnings,
    ...plan.Warnings,
    ...disagreementWarnings(specs),
    ...(isCompose ? clientAddressWarnings(specs, existing) : []),
    ...(isCompose ? missingLabelWarnings(specs, read.project) : []),
    ...encryption.warnings,
  ];
  return {
    stack,
    wanted,
    plan: { ...plan, ...standbys, Services: steps, Warnings: warnings },
    recipeLines: read.project.planLines ?? [],
    orphans: findOrphans(read, wanted, existing),
    newVolumes: newVolumeLines(read.directories, read.project.folder),
    encryptsIngress: encryption.ingress,
  };
}

export function stackPlanPage(planned: PlannedDeployment, values: SecretValues): string {
  const { orphans, plan } = planned;
  const pages = plan.Services.filter(({ Do }) => Do !== "keep").map(({ Plan }) => planPage(Plan));
  const steps = plan.Services.map((step) => ({ ...step, Changes: changesInFull(step, values) }));
  const lines = [
    "This deployment would:",
    "",
    ...linesOf(planned, { ...plan, Services: steps }),
    ...orphans.map(orphanLine),
  ];
  const interruptions = plan.Services.flatMap(interruptionLines);
  if (interruptions.length > 0) pages.push(`${interruptions.join("\n")}\n`);
  return [`${lines.join("\n")}\n`, ...pages].join("\n");
}

/** Summarizes the plan for a deployment that starts at once. It names only what changes. */
export function stackPlanSummary(planned: PlannedDeployment, values: SecretValues): string {
  const { orphans, plan } = planned;
  const steps = plan.Services.filter(({ Do }) => Do !== "keep").map((step) => ({
    ...step,
    Changes: changesInShort(step, values),
  }));
  // One edit usually changes several built images, whose digests say nothing to the user.
  const rebuilt = steps.filter(isOnlyRebuilt);
  const joined = rebuilt.length > 1 ? rebuilt : [];
  const names = joined.map(({ Plan }) => Plan.Name).join(", ");
  const lines = [
    ...linesOf(planned, { ...plan, Services: steps.filter((step) => !joined.includes(step)) }),
    ...(joined.length > 0 ? [`update services ${names} to their new images`] : []),
    ...orphans.map(orphanLine),
    ...steps.flatMap(interruptionLines),
  ];
  return lines.length === 0
    ? "Plan: nothing has changed\n"
    : `${["Plan:", ...lines].join("\n  ")}\n`;
}

function orphanLine({ name }: Orphan): string {
  return `leave service ${name} as it is, with its old code`;
}

function isOnlyRebuilt({ Changes, Differences = [] }: ServiceStep): boolean {
  const { After = "", Before = "" } =
    Differences.find(({ Path }) => Path === "TaskTemplate.ContainerSpec.Image") ?? {};
  return (
    Changes.length === 1 &&
    [Before, After].every((image) => parseStoreReference(image) !== undefined)
  );
}

function linesOf(planned: PlannedDeployment, plan: DeploymentPlan): string[] {
  const { encryptsIngress, newVolumes, recipeLines, wanted } = planned;
  const { Networks = [] } = wanted;
  const removals = plan.Remove.map(({ Name }) => `remove service ${Name}`);
  return [
    ...(encryptsIngress === undefined
      ? []
      : [`encrypt network ${encryptsIngress}, which carries the traffic of all published ports`]),
    ...(hasSwitch(plan) ? [] : removals),
    ...Networks.map(
      (network) =>
        `create network ${network.Name ?? ""}${hasEncryption(network) ? " (encrypted)" : ""}`,
    ),
    ...newVolumes,
    ...(plan.Import ? importLines(plan.Import) : []),
    ...plan.Secrets.flatMap((step) => fileLines("secret", step)),
    ...plan.Configs.flatMap((step) => fileLines("config", step)),
    ...(plan.SnapshotVolumes ? [`take a snapshot of ${plan.SnapshotVolumes.join(", ")}`] : []),
    ...volumeMoveLines(plan.VolumeMoves),
    ...plan.Services.flatMap(({ Changes, Do, Plan }) => [
      `${Do === "create" && Changes.length > 0 ? "recreate" : Do} service ${Plan.Name}`,
      ...Changes.map((change) => `  ${change}`),
    ]),
    ...recipeLines,
    ...moveLines(plan),
    ...(plan.NewStandbys ? standbyLines(plan.NewStandbys) : []).map((line, index) =>
      index === 0 ? line : `  ${line}`,
    ),
    ...(hasSwitch(plan) ? removals : []),
  ];
}

function fileLines(kind: "secret" | "config", { Do, Name, Others }: FileStep): string[] {
  if (Do === "keep")
    return Others.map((name) => `update service ${name} to the current ${kind} ${Name}`);
  const others = Others.map((name) => `  and update service ${name}, which uses it`);
  return [`${Do} ${kind} ${Name}`, ...others];
}
