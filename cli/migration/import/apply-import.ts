/** Creates in Skep what an import has planned. */
import type { Service, ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { isJob } from "../../../shared/model/service.js";
import { type CommandContext, printLine } from "../../context.js";
import type { Client } from "../../daemon/client.js";
import { DaemonResponseError } from "../../errors.js";
import { applyUpdate, inspectService } from "../../operations/apply-update.js";
import { registryAuthFor } from "../../operations/registry-auth.js";
import { updateNode } from "../../operations/update-node.js";
import { unless } from "../../optional-answer.js";
import { withIds } from "../named-references.js";
import { waiting } from "./hand-over-marks.js";
import type { ImportPlan, PlannedFile } from "./plan-import.js";

export type RegistryAuth = "sent" | "omitted";

export interface ImportOptions {
  readonly registryAuth: RegistryAuth;
  /** The values of secrets, by name. */
  readonly values: ReadonlyMap<string, Uint8Array>;
}

/** @returns the changes that the daemon has refused. The other changes are made anyway. */
export async function applyImport(
  context: CommandContext,
  plan: ImportPlan,
  { registryAuth, values }: ImportOptions,
): Promise<string[]> {
  const { client, stdout } = context;
  const failures: string[] = [];
  const attempt = async (what: string, change: () => Promise<unknown>): Promise<void> => {
    printLine(stdout, what);
    try {
      await change();
    } catch (error) {
      if (!(error instanceof DaemonResponseError)) throw error;
      failures.push(`${what}: ${error.message}`);
    }
  };
  for (const { action, labels, name, node } of plan.nodes) {
    if (action !== "update" || node === undefined) continue;
    await attempt(`Labelling node ${name}`, () =>
      updateNode(client, node.ID, ({ Spec: spec }) => ({
        ...spec,
        Labels: { ...labels, ...spec.Labels },
      })),
    );
  }
  for (const { action, name, network } of plan.networks) {
    if (action !== "create") continue;
    const create = () => client.request("POST /networks/create", { body: network });
    await attempt(`Creating network ${name}`, create);
  }
  for (const planned of [...plan.configs, ...plan.secrets]) {
    if (planned.action !== "create") continue;
    const body = { ...planned.file.Spec, Data: dataOf(planned, values) };
    const create = () => client.request(`POST /${planned.kind}s/create`, { body });
    await attempt(`Creating ${planned.kind} ${planned.name}`, create);
  }
  for (const { action, name, spec } of plan.services) {
    if ((action !== "create" && action !== "update") || isJob(spec)) continue;
    const verb = action === "create" ? "Creating" : "Updating";
    const deploy = () => deployService(context, waiting(spec), registryAuth);
    await attempt(`${verb} service ${name}`, deploy);
  }
  return failures;
}

function dataOf({ kind, name, file }: PlannedFile, values: ImportOptions["values"]): string {
  return kind === "config"
    ? (file.Spec.Data ?? "")
    : Buffer.from(values.get(name) ?? []).toString("base64");
}

/**
 * Creates or updates a service.
 * @param spec a spec with names instead of ids
 * @returns the id of the service
 */
export async function deployService(
  context: CommandContext,
  spec: ServiceSpec,
  registryAuth: RegistryAuth,
): Promise<string> {
  const { client, stderr } = context;
  const body = withIds(spec, {
    secrets: await idsOf(client, "secrets"),
    configs: await idsOf(client, "configs"),
  });
  const image = spec.TaskTemplate?.ContainerSpec?.Image ?? "";
  const auth = registryAuth === "sent" ? registryAuthFor(image, context) : undefined;
  const existing = await findService(client, spec.Name ?? "");
  if (existing !== undefined) {
    await applyUpdate(context, { before: existing, spec: body, registryAuth: auth });
    return existing.ID;
  }
  const headers = auth === undefined ? {} : { "x-registry-auth": auth };
  const call = { body, headers };
  const created = await client.request("POST /services/create", call);
  for (const warning of created.Warnings ?? []) printLine(stderr, warning);
  return created.ID;
}

export function findService(client: Client, name: string): Promise<Service | undefined> {
  return unless("missing", inspectService(client, name));
}

async function idsOf(client: Client, kind: "secrets" | "configs"): Promise<Map<string, string>> {
  const files = await client.request(`GET /${kind}`);
  return new Map(files.map(({ ID: id, Spec: { Name: name = "" } }) => [name, id]));
}
