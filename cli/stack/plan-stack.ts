/** `stack deploy --plan`: what a deployment would change, from a dry run of each service. */
import { differences } from "../../shared/differences.js";
import type { Config } from "../../shared/docker-api/config.js";
import type { Network } from "../../shared/docker-api/network.js";
import type { ServicePlan } from "../../shared/docker-api/plan-and-explain.js";
import type { Secret } from "../../shared/docker-api/secret.js";
import type { Service, ServiceSpec } from "../../shared/docker-api/service-spec.js";
import type { NetworkAttachmentConfig } from "../../shared/docker-api/task-spec.js";
import type { Client } from "../client.js";
import { updateRequest } from "../commands/service/apply-update.js";
import type { CommandContext } from "../context.js";
import { planPage } from "../output/plan-page.js";
import { comparableSpec } from "./comparable-spec.js";
import { resolveServices } from "./resolve-services.js";
import type { ServiceDeployer } from "./service-deployer.js";
import type { ServiceRequest, StackService, StackSpec } from "./specs/stack-spec.js";

export interface PlannedStack {
  readonly stack: StackSpec;
  readonly deployer: ServiceDeployer;
  readonly existing: readonly Service[];
  /** Services that the deployment would remove. */
  readonly unused: readonly Service[];
}

/** Names of the objects that exist, with the ids of the networks. */
interface Present {
  readonly networkIds: ReadonlyMap<string, string>;
  readonly secrets: ReadonlySet<string>;
  readonly configs: ReadonlySet<string>;
}

export async function printStackPlan(
  context: CommandContext,
  planned: PlannedStack,
): Promise<void> {
  const { client, stdout } = context;
  const { stack, existing, unused } = planned;
  const present = await presentObjects(client);
  const lines = [
    ...unused.map(({ Spec: spec }) => `remove service ${spec.Name ?? ""}`),
    ...newNames(stack.networks.created, present.networkIds).map((name) => `create network ${name}`),
    ...newNames(stack.secrets, present.secrets).map((name) => `create secret ${name}`),
    ...newNames(stack.configs, present.configs).map((name) => `create config ${name}`),
  ];
  const pages: string[] = [];
  const services = await resolveServices(
    client,
    stack.services.map((service) => withPresentObjects(service, present)),
  );
  for (const service of services) {
    const before = existing.find(({ Spec: { Name: name } }) => name === service.spec.Name);
    const { body, registryAuth } = await planned.deployer.request(service, before);
    const wanted = stack.services.find(({ name }) => name === service.name) ?? service;
    const changes = before === undefined ? [] : changedFields(before.Spec, body, wanted, present);
    if (changes.some((change) => change.includes(" TaskTemplate."))) {
      planned.deployer.tasksReplaced(service.name);
    }
    const verb = before === undefined ? "create" : changes.length === 0 ? "keep" : "update";
    lines.push(`${verb} service ${body.Name ?? ""}`, ...changes.map((change) => `  ${change}`));
    if (verb === "keep") continue;
    const path =
      before === undefined ? "/skep/v1/services/plan" : `/skep/v1/services/${before.ID}/plan`;
    const request =
      before === undefined ? { body } : updateRequest({ before, spec: body, registryAuth });
    pages.push(planPage(await client.call<ServicePlan>("POST", path, request)));
  }
  stdout.write(`${["This deployment would:", "", ...lines].join("\n")}\n`);
  for (const page of pages) stdout.write(`\n${page}`);
}

async function presentObjects(client: Client): Promise<Present> {
  const [networks, secrets, configs] = await Promise.all([
    client.call<Network[]>("GET", "/networks"),
    client.call<Secret[]>("GET", "/secrets"),
    client.call<Config[]>("GET", "/configs"),
  ]);
  const names = (objects: readonly (Secret | Config)[]): Set<string> =>
    new Set(objects.map(({ Spec: { Name: name = "" } }) => name));
  return {
    networkIds: new Map(networks.map(({ Name: name, Id: id }) => [name, id])),
    secrets: names(secrets),
    configs: names(configs),
  };
}

function newNames(
  specs: readonly { readonly Name?: string }[],
  present: { has(name: string): boolean },
): string[] {
  return specs.map(({ Name: name = "" }) => name).filter((name) => !present.has(name));
}

/** The dry run refuses references to objects that only the deployment creates. */
function withPresentObjects(service: StackService, present: Present): StackService {
  const task = service.spec.TaskTemplate ?? {};
  const attached = task.Networks?.filter(({ Target: name = "" }) => present.networkIds.has(name));
  return {
    ...service,
    secrets: service.secrets.filter(({ name }) => present.secrets.has(name)),
    configs: service.configs.filter(({ name }) => present.configs.has(name)),
    spec: { ...service.spec, TaskTemplate: { ...task, Networks: attached ?? [] } },
  };
}

/** @param wanted with the networks that do not exist yet */
function changedFields(
  before: ServiceSpec,
  after: ServiceSpec,
  wanted: ServiceRequest,
  { networkIds }: Present,
): string[] {
  const names = new Map([...networkIds].map(([name, id]) => [id, name]));
  const old = (before.TaskTemplate?.Networks ?? []).map((network) => ({
    ...network,
    Target: names.get(network.Target ?? "") ?? network.Target ?? "",
  }));
  const networks = wanted.spec.TaskTemplate?.Networks ?? [];
  return differences(
    comparableSpec(withNetworks(before, old)),
    comparableSpec(withNetworks(after, networks)),
  );
}

function withNetworks(spec: ServiceSpec, networks: NetworkAttachmentConfig[]): ServiceSpec {
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, Networks: networks } };
}
