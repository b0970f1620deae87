/** `skep service create`: creates a service and shows its progress. */
import type { ContainerSpec } from "../../../shared/docker-api/container-spec.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import type { TaskSpec } from "../../../shared/docker-api/task-spec.js";
import { AT_LEAST_ONE_ARGUMENT, defineCommand } from "../../command.js";
import { type CommandContext, printLine } from "../../context.js";
import type { Client, RequestOptions } from "../../daemon/client.js";
import { checkLeaderKnowsSchedules } from "../../earlier-releases/check-managers.js";
import { collectVariables } from "../../flags/key-values.js";
import { withServiceSettings } from "../../flags/settings.js";
import { withStandbyFlags } from "../../flags/standby.js";
import { waitForAddressJobs } from "../../operations/address-jobs.js";
import { registryAuthFor } from "../../operations/registry-auth.js";
import { pinImage, withDefaultTag } from "../../operations/resolve-image.js";
import {
  idsIn,
  resolveConfigs,
  resolveNetworks,
  resolveSecrets,
  withCredentialSpec,
} from "../../operations/resolve-references.js";
import { waitForRoutes } from "../../operations/routes.js";
import { waitForService } from "../../output/progress/wait-for-service.js";
import { readEnvFile } from "../../stacks/read-env-file.js";
import { CREATE_FLAGS, type CreateFlags } from "./create-flags.js";
import { withOptionFlags } from "./option-flags.js";
import { PLAN_FLAGS, printPlan, wantsPlan } from "./plan-flags.js";
import { specFromFlags } from "./spec-from-flags.js";

export const createCommand = defineCommand({
  name: "create",
  summary: "Create a new service",
  synopsis: "[OPTIONS] IMAGE [COMMAND] [ARG...]",
  arguments: AT_LEAST_ONE_ARGUMENT,
  flags: { ...CREATE_FLAGS, ...PLAN_FLAGS },
  flagPosition: "before-arguments",
  async run(context, { flags, args }) {
    const isPlan = wantsPlan(flags);
    const call = await createRequest(context, flags, args);
    if (isPlan) {
      const plan = await context.client.requestText("POST /skep/v1/services/plan", call);
      return printPlan(context, plan, flags.format);
    }
    const created = await context.client.request("POST /services/create", call);
    for (const warning of created.Warnings ?? []) printLine(context.stderr, warning);
    printLine(context.stdout, created.ID);
    if (flags.detach === true) return;
    await waitForService(context, {
      serviceId: created.ID,
      reference: flags.name ?? created.ID,
      requestedChange: "forward",
      before: undefined,
      progress: flags.quiet === true ? "quiet" : "shown",
    });
    const wait = {
      specs: [call.body],
      services: [created.ID],
      isQuiet: flags.quiet === true,
    };
    await waitForRoutes(context, wait);
    await waitForAddressJobs(context, wait);
  },
});

/** The request that creates the service described by flags and arguments. */
async function createRequest(
  context: CommandContext,
  flags: CreateFlags,
  args: readonly string[],
): Promise<RequestOptions<"POST /services/create">> {
  const spec = await resolvedSpec(context, flags, args);
  const image = spec.TaskTemplate?.ContainerSpec?.Image ?? "";
  const auth = flags["with-registry-auth"] === true ? registryAuthFor(image, context) : undefined;
  const task = await withOptionFlags(context, spec.TaskTemplate ?? {}, flags);
  const body = {
    ...spec,
    TaskTemplate: flags["no-resolve-image"] === true ? task : await pinImage(context, task, auth),
  };
  return { body, headers: auth === undefined ? {} : { "x-registry-auth": auth } };
}

async function resolvedSpec(
  context: CommandContext,
  flags: CreateFlags,
  args: readonly string[],
): Promise<ServiceSpec> {
  const [image = "", ...command] = args;
  const files = (flags["env-file"] ?? []).map((path) => readEnvFile(context, path, "raw"));
  const variables = collectVariables(files, flags.env ?? [], context.env);
  const container = { image: withDefaultTag(image), args: command, variables };
  // As with cron, a command that fails is not repeated before its next time.
  const hasRetries = flags["restart-max-attempts"] !== undefined;
  const defaults =
    "schedule" in flags
      ? { mode: "replicated-job", ...(!hasRetries && { "restart-condition": "none" }) }
      : {};
  const plain = specFromFlags({ ...defaults, ...flags }, container);
  const spec = withStandbyFlags(withServiceSettings(context, plain, flags), flags);
  await checkLeaderKnowsSchedules(context.client, spec);
  return {
    ...spec,
    TaskTemplate: await resolvedTask(context.client, spec.TaskTemplate ?? {}, flags),
  };
}

async function resolvedTask(client: Client, task: TaskSpec, flags: CreateFlags): Promise<TaskSpec> {
  const credentials = flags["credential-spec"];
  const container: ContainerSpec = {
    ...task.ContainerSpec,
    ...(flags.secret === undefined
      ? {}
      : { Secrets: await resolveSecrets(idsIn(client), flags.secret) }),
    ...(flags.config === undefined
      ? {}
      : { Configs: await resolveConfigs(idsIn(client), flags.config) }),
  };
  return {
    ...task,
    ContainerSpec:
      credentials === undefined
        ? container
        : await withCredentialSpec(idsIn(client), container, credentials),
    ...(flags.network === undefined
      ? {}
      : { Networks: await resolveNetworks(client, flags.network) }),
  };
}
