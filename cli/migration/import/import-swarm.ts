/** Imports a Docker Swarm: shows a plan, creates what is missing, and hands services over. */
import type { SecretValues } from "../../../shared/differences.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { ROUTE_LABEL } from "../../../shared/model/route.js";
import { isJob } from "../../../shared/model/service.js";
import { STACK_LABEL } from "../../../shared/model/stack.js";
import { confirm } from "../../confirm.js";
import { type CommandContext, printLine } from "../../context.js";
import type { Client } from "../../daemon/client.js";
import { DaemonResponseError, PartialFailureError, UsageError } from "../../errors.js";
import { renderTable } from "../../output/table.js";
import { type ClusterObjects, readCluster } from "../cluster-objects.js";
import { routeFiles } from "../route-files.js";
import { applyImport } from "./apply-import.js";
import { handOver, type HandOverOptions, planHandOvers } from "./hand-over.js";
import { isHandedOver, waiting } from "./hand-over-marks.js";
import { type HostPorts, importedSpec } from "./imported-spec.js";
import {
  type Action,
  type ImportInput,
  type ImportPlan,
  planImport,
  referencesOf,
} from "./plan-import.js";
import { SourceSwarm } from "./source-swarm.js";

export interface ImportRequest extends HandOverOptions {
  /** The address of a manager of the Docker Swarm. */
  readonly from: string;
  readonly mode: "ask" | "apply" | "show";
  readonly hostPorts: HostPorts;
  readonly secretValues: SecretValues;
  /** Files with the values of secrets, by name. */
  readonly secretFiles: ReadonlyMap<string, string>;
  /** Services that are handed over. */
  readonly services: readonly string[];
  /** Stacks whose services are handed over. */
  readonly stacks: readonly string[];
}

const SHOWN_ACTIONS: Readonly<Record<Action, string>> = {
  create: "create",
  update: "update",
  keep: "exists",
  differs: "differs",
  missing: "missing",
  refused: "impossible",
};

/** @throws PartialFailureError with everything that the daemon refused */
export async function importSwarm(context: CommandContext, request: ImportRequest): Promise<void> {
  const swarm = await SourceSwarm.connect(context, request.from);
  try {
    await importFrom(swarm, context, request);
  } finally {
    swarm.close();
  }
}

async function importFrom(
  swarm: SourceSwarm,
  context: CommandContext,
  request: ImportRequest,
): Promise<void> {
  const values = new Map(
    [...request.secretFiles].map(([name, path]) => [name, context.readFile(path)] as const),
  );
  const source = await readCluster(swarm.client);
  const unknown = [...values.keys()].filter(
    (name) => !source.secrets.some(({ Spec: spec }) => spec.Name === name),
  );
  if (unknown.length > 0) throw new UsageError(`no such secret: ${unknown.join(", ")}`);
  const target = await readCluster(context.client);
  const { hostPorts, secretValues } = request;
  const refusals = await refusedServices(context.client, { source, target }, hostPorts);
  const input = { source, target, hostPorts, refusals, secretValues };
  const planWith = (known: ReadonlySet<string>): ImportPlan =>
    selected(planImport({ ...input, values: known }), servicesOf(request, source));

  const first = planWith(new Set(values.keys()));
  context.stdout.write(planTable(first));
  const moving = request.services.length + request.stacks.length > 0;
  if (moving && request.mode !== "ask") describeHandOvers(context, first, source, request);
  if (request.mode === "show") return;
  if (request.mode === "ask") await askForValues(context, first, values);
  const plan = planWith(new Set(values.keys()));
  const handOvers = moving ? planHandOvers(plan.services, source, request.order) : [];
  if (request.mode === "ask") {
    if (moving) describeHandOvers(context, plan, source, request);
    if (handOvers.length === 0 && !hasChanges(plan)) return;
    await confirm(context, "Continue?", "nothing was changed");
  }
  const failures = await applyImport(context, plan, { ...request, values });
  if (failures.length > 0) throw new PartialFailureError(failures);
  if (handOvers.length > 0) await handOver(context, swarm, handOvers, request);
  else if (!moving) printNextStep(context, request.from, plan);
}

/**
 * @returns the names of the requested services, or undefined if none are named
 * @throws UsageError if a service or a stack does not exist
 */
function servicesOf(
  { services, stacks }: ImportRequest,
  source: ClusterObjects,
): ReadonlySet<string> | undefined {
  if (services.length + stacks.length === 0) return undefined;
  const specs = source.services.map(({ spec }) => spec);
  const inStacks = specs.filter(
    (spec) => stacks.includes(spec.Labels?.[STACK_LABEL] ?? "") && !isJob(spec),
  );
  const missing = [
    ...services.filter((name) => !specs.some((spec) => spec.Name === name)),
    ...stacks.filter((name) => !inStacks.some((spec) => spec.Labels?.[STACK_LABEL] === name)),
  ];
  if (missing.length > 0) throw new UsageError(`not in the Docker Swarm: ${missing.join(", ")}`);
  return new Set([...services, ...inStacks.map(({ Name: name = "" }) => name)]);
}

/** The named services, and what they refer to. */
function selected(plan: ImportPlan, names: ReadonlySet<string> | undefined): ImportPlan {
  if (names === undefined) return plan;
  const services = plan.services.filter(({ name }) => names.has(name));
  const used = new Set(services.flatMap(({ spec }) => referencesOf(spec)));
  const isUsed = ({ kind, name }: { kind: string; name: string }): boolean =>
    used.has(`${kind} ${name}`);
  return {
    nodes: plan.nodes,
    networks: plan.networks.filter(isUsed),
    secrets: plan.secrets.filter(isUsed),
    configs: plan.configs.filter(isUsed),
    services,
  };
}

/** A dry run of each new service, without what the import still has to create. */
async function refusedServices(
  client: Client,
  clusters: Pick<ImportInput, "source" | "target">,
  hostPorts: HostPorts,
): Promise<Map<string, string>> {
  const refusals = new Map<string, string>();
  const present = new Set(clusters.target.services.map(({ spec }) => spec.Name));
  for (const service of clusters.source.services) {
    const { Name: name = "" } = service.spec;
    if (present.has(name) || isHandedOver(service.spec)) continue;
    const spec = importedSpec(service, clusters, hostPorts);
    const body = withoutReferences(isJob(spec) ? spec : waiting(spec));
    try {
      await client.request("POST /skep/v1/services/plan", { body });
    } catch (error) {
      if (!(error instanceof DaemonResponseError)) throw error;
      refusals.set(name, error.daemonMessage);
    }
  }
  return refusals;
}

function withoutReferences(spec: ServiceSpec): ServiceSpec {
  const { Networks: _, ...task } = spec.TaskTemplate ?? {};
  const { Secrets: _secrets, Configs: _configs, ...container } = task.ContainerSpec ?? {};
  const { configs, secrets } = routeFiles([spec]);
  const { [ROUTE_LABEL]: _routes, ...otherLabels } = spec.Labels ?? {};
  return {
    ...spec,
    ...(configs.length + secrets.length > 0 && { Labels: otherLabels }),
    TaskTemplate: { ...task, ...(task.ContainerSpec && { ContainerSpec: container }) },
  };
}

function planTable(plan: ImportPlan): string {
  const rows = [
    ...plan.nodes,
    ...plan.networks,
    ...plan.secrets,
    ...plan.configs,
    ...plan.services,
  ].map(({ kind, name, action, details }) => [kind, name, SHOWN_ACTIONS[action], details]);
  return renderTable([["OBJECT", "NAME", "ACTION", "DETAILS"], ...rows]);
}

function describeHandOvers(
  { stdout }: CommandContext,
  plan: ImportPlan,
  source: ClusterObjects,
  { order }: ImportRequest,
): void {
  printLine(stdout, "");
  for (const { planned, description } of planHandOvers(plan.services, source, order)) {
    printLine(stdout, `${planned.name}: ${description}`);
  }
}

/** An empty answer leaves the secret out. */
async function askForValues(
  { ask }: CommandContext,
  { secrets }: ImportPlan,
  values: Map<string, Uint8Array>,
): Promise<void> {
  for (const { action, name } of secrets) {
    if (action !== "missing") continue;
    const answer = await ask(`Value of secret ${name} (empty: not now)`, "hidden");
    if (answer !== "") values.set(name, Buffer.from(answer));
  }
}

function hasChanges(plan: ImportPlan): boolean {
  return [...plan.nodes, ...plan.networks, ...plan.secrets, ...plan.configs, ...plan.services].some(
    ({ action }) => action === "create" || action === "update",
  );
}

function printNextStep({ stdout }: CommandContext, from: string, plan: ImportPlan): void {
  const next = plan.services.find(
    ({ action, isHandedOver: hasMoved, spec }) =>
      action !== "missing" && action !== "refused" && !hasMoved && !isJob(spec),
  );
  if (next === undefined) return;
  printLine(stdout, "");
  printLine(stdout, "The services still run in the Docker Swarm. To hand one over:");
  printLine(stdout, `  skep import --from ${from} --service ${next.name}`);
}
