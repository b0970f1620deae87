/** `skep service update`: updates a service and shows its progress. */
import type { Service } from "../../../shared/docker-api/service-spec.js";
import type { TaskSpec } from "../../../shared/docker-api/task-spec.js";
import { isAutoscaled } from "../../../shared/settings/core/replica-range.js";
import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { type CommandContext, printLine } from "../../context.js";
import type { Client } from "../../daemon/client.js";
import { checkLeaderKnowsSchedules } from "../../earlier-releases/check-managers.js";
import { UsageError } from "../../errors.js";
import { namesOf } from "../../flags/completion-sources.js";
import { withServiceSettings } from "../../flags/settings.js";
import { withStandbyFlags } from "../../flags/standby.js";
import { waitForAddressJobs } from "../../operations/address-jobs.js";
import {
  applyUpdate,
  inspectService,
  type ServiceUpdate,
  updateRequest,
} from "../../operations/apply-update.js";
import { registryAuthFor } from "../../operations/registry-auth.js";
import { pinImage, withDefaultTag } from "../../operations/resolve-image.js";
import {
  idsIn,
  networkId,
  resolveConfigs,
  resolveNetworks,
  resolveSecrets,
  withCredentialSpec,
} from "../../operations/resolve-references.js";
import { waitForRoutes } from "../../operations/routes.js";
import { waitForService } from "../../output/progress/wait-for-service.js";
import { editedSpec } from "./edit-spec.js";
import { withOptionFlags } from "./option-flags.js";
import { PLAN_FLAGS, printPlan, wantsPlan } from "./plan-flags.js";
import { UPDATE_COMMAND_FLAGS, type UpdateFlags } from "./update-flags.js";

/** The only flags that `--rollback` can be combined with. */
const ALLOWED_WITH_ROLLBACK = ["rollback", "detach", "quiet", "ignore-min-available"];

export const updateCommand = defineCommand({
  name: "update",
  summary: "Update a service",
  synopsis: "[OPTIONS] SERVICE",
  arguments: ONE_ARGUMENT,
  completion: namesOf("service"),
  flags: { ...UPDATE_COMMAND_FLAGS, ...PLAN_FLAGS },
  async run(context, { flags, args }) {
    const [reference = ""] = args;
    const isPlan = wantsPlan(flags);
    const { format, plan: _, ...changes } = flags;
    const update = await buildUpdate(context, changes, reference);
    if (isPlan) {
      const call = updateRequest(update);
      const plan = await context.client.requestText("POST /skep/v1/services/:id/plan", call);
      return printPlan(context, plan, format);
    }
    await applyUpdate(context, update);
    printLine(context.stdout, reference);
    if (flags.detach === true) return;
    await waitForService(context, {
      serviceId: update.before.ID,
      reference,
      requestedChange: endsInRollback(update, changes) ? "rollback" : "forward",
      before: update.before,
      progress: flags.quiet === true ? "quiet" : "shown",
    });
    const wait = {
      specs: [update.rollback === undefined ? update.spec : update.before.PreviousSpec],
      services: [update.before.ID],
      isQuiet: flags.quiet === true,
    };
    await waitForRoutes(context, wait);
    await waitForAddressJobs(context, wait);
  },
});

/**
 * `--ignore-min-available` without other changes only lets a waiting update go on, and that update
 * may be a rollback.
 */
function endsInRollback(
  { before, ignoreMinAvailable, rollback }: ServiceUpdate,
  flags: UpdateFlags,
): boolean {
  const onlyContinues = ignoreMinAvailable === true && !editsSpec(flags);
  return (
    rollback !== undefined || (onlyContinues && before.UpdateStatus?.State === "rollback_started")
  );
}

function editsSpec(flags: UpdateFlags): boolean {
  return Object.keys(flags).some((name) => !ALLOWED_WITH_ROLLBACK.includes(name));
}

/** Applies the flags to the current spec of the service. */
async function buildUpdate(
  context: CommandContext,
  flags: UpdateFlags,
  reference: string,
): Promise<ServiceUpdate> {
  const isRollback = flags.rollback === true;
  if (isRollback && editsSpec(flags)) {
    throw new UsageError("other flags may not be combined with --rollback");
  }
  const before = await inspectService(context.client, reference);
  const ignoreMinAvailable = flags["ignore-min-available"];
  if (isRollback) return { before, ignoreMinAvailable, spec: before.Spec, rollback: "previous" };
  return { ...(await updateFrom(context, before, flags)), ignoreMinAvailable };
}

async function updateFrom(
  context: CommandContext,
  before: Service,
  flags: UpdateFlags,
): Promise<ServiceUpdate> {
  const completeFlags =
    flags.image === undefined ? flags : { ...flags, image: withDefaultTag(flags.image) };
  const plain = editedSpec(before.Spec, completeFlags);
  const spec = withStandbyFlags(withServiceSettings(context, plain, flags), flags, before.Spec);
  await checkLeaderKnowsSchedules(context.client, spec);
  const edited = await withOptionFlags(context, spec.TaskTemplate ?? {}, flags);
  const task = await withReferences(context.client, edited, flags);
  const registryAuth =
    flags["with-registry-auth"] === true
      ? registryAuthFor(task.ContainerSpec?.Image ?? "", context)
      : undefined;
  // Without `--image`, the image keeps its digest.
  const isResolved = flags.image !== undefined && flags["no-resolve-image"] !== true;
  const pinned = isResolved
    ? await pinImage(context, task, registryAuth, before.Spec.TaskTemplate)
    : task;
  const keepReplicas = isAutoscaled(spec) && flags.replicas === undefined ? true : undefined;
  return { before, spec: { ...spec, TaskTemplate: pinned }, keepReplicas, registryAuth };
}

async function withReferences(
  client: Client,
  task: TaskSpec,
  flags: UpdateFlags,
): Promise<TaskSpec> {
  const container = { ...task.ContainerSpec };
  const { "secret-add": addedSecrets = [], "secret-rm": removedSecrets = [] } = flags;
  if (addedSecrets.length + removedSecrets.length > 0) {
    const kept = (container.Secrets ?? []).filter(
      ({ SecretName: name = "" }) => !removedSecrets.includes(name),
    );
    container.Secrets = [...kept, ...(await resolveSecrets(idsIn(client), addedSecrets))];
  }
  const { "config-add": addedConfigs = [], "config-rm": removedConfigs = [] } = flags;
  if (addedConfigs.length + removedConfigs.length > 0) {
    const kept = (container.Configs ?? []).filter(
      ({ ConfigName: name = "", Runtime: runtime }) =>
        runtime !== undefined || !removedConfigs.includes(name),
    );
    container.Configs = [...kept, ...(await resolveConfigs(idsIn(client), addedConfigs))];
  }
  const credentials = flags["credential-spec"];
  return {
    ...task,
    ContainerSpec:
      credentials === undefined
        ? container
        : await withCredentialSpec(idsIn(client), container, credentials),
    ...(await withNetworks(client, task, flags)),
  };
}

async function withNetworks(
  client: Client,
  task: TaskSpec,
  flags: UpdateFlags,
): Promise<Pick<TaskSpec, "Networks">> {
  const { "network-add": added, "network-rm": removed } = flags;
  if (added === undefined && removed === undefined) return {};
  const removedIds = await Promise.all((removed ?? []).map((name) => networkId(client, name)));
  const kept = (task.Networks ?? []).filter(({ Target: id = "" }) => !removedIds.includes(id));
  const attached = await resolveNetworks(client, added ?? []);
  const duplicate = attached.find(({ Target: id }) =>
    kept.some(({ Target: other }) => other === id),
  );
  if (duplicate !== undefined) {
    throw new UsageError(`service is already attached to network ${duplicate.Target ?? ""}`);
  }
  const networks = [...kept, ...attached];
  return { Networks: networks.toSorted((a, b) => ((a.Target ?? "") < (b.Target ?? "") ? -1 : 1)) };
}
