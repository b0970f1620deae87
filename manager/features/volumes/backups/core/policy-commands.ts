/** Decides which commands of policies run in the copy of which service, and on which restored volumes. */
import type { TaskSpec } from "../../../../../shared/docker-api/task-spec.js";
import { FailedPreconditionError } from "../../../../../shared/errors/cluster-error.js";
import { type BackupPolicy, backupPolicyOf } from "../../../../../shared/model/backup-policy.js";
import type { NodeId } from "../../../../../shared/model/ids.js";
import type { Service } from "../../../../../shared/model/service.js";
import {
  findDistributed,
  findVolume,
  policyOf,
} from "../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { usersOf } from "../../../../scheduling/volumes/core/lookup/volume-users.js";
import { mountedName, sourcesOf } from "../../../../scheduling/volumes/core/model/mounts.js";
import type { StoreView } from "../../../../store/core/view.js";
import {
  forVerification,
  type RestoredVolume,
  serviceCopyTemplate,
  withOwnSocketFolders,
} from "./helper-templates.js";
import { describeSnapshot } from "./snapshots.js";
import type { Download } from "./transfers.js";

export interface PolicyCommands extends Pick<BackupPolicy, "archive" | "check" | "dump" | "load"> {
  readonly service: Service;
}

/**
 * The commands are read from the service, whose author may run them in its containers. The volume's record
 * can be older than the service's access to the host.
 */
export function commandsOf(
  view: StoreView,
  key: string,
  nodeId: NodeId,
): PolicyCommands | undefined {
  const { service } = policyOf(view, key) ?? {};
  if (service === undefined) return undefined;
  const source = sourceOf(view, service, key, nodeId) ?? "";
  return { ...backupPolicyOf(service.frame.Labels, source), service };
}

export interface CopyCommand {
  readonly kind: "check" | "load";
  readonly key: string;
  readonly line: string;
}

/** One start of a copy of a service, and the commands that run in it. */
export interface CopyPlan {
  readonly service: Service;
  readonly template: TaskSpec;
  readonly commands: [CopyCommand, ...CopyCommand[]];
}

type Purpose = "beside" | "restore" | "verify";
type ServiceCommand = CopyCommand & { readonly service: Service };

/**
 * The copies run one after the other. All dumps are loaded before the first check, because a check may read any
 * volume of its service.
 * @throws FailedPreconditionError a dump has no load command
 */
export function planServiceCopies(
  view: StoreView,
  nodeId: NodeId,
  downloads: readonly Download[],
  purpose: Purpose,
): readonly CopyPlan[] {
  const commands = loadsThenChecks(view, nodeId, downloads, purpose);
  const plans: CopyPlan[] = [];
  for (const { service, ...command } of commands) {
    const joined = joinablePlans(plans, command).find((plan) => plan.service.id === service.id);
    if (joined !== undefined) {
      joined.commands.push(command);
      continue;
    }
    const keysWithCommands = commands
      .filter((other) => other.service.id === service.id)
      .map(({ key }) => key);
    const restored: RestoredVolume[] = [];
    for (const { into: name, key } of downloads) {
      const source = sourceOf(view, service, key, nodeId);
      if (source === undefined || name === "") continue;
      restored.push({ source, name, hasCommand: keysWithCommands.includes(key) });
    }
    let template = serviceCopyTemplate(templateOf(view, service), nodeId, restored);
    if (findDistributed(view, command.key)) template = withOwnSocketFolders(template);
    if (purpose !== "restore") template = forVerification(template);
    plans.push({ service, template, commands: [command] });
  }
  return plans;
}

function loadsThenChecks(
  view: StoreView,
  nodeId: NodeId,
  downloads: readonly Download[],
  purpose: Purpose,
): ServiceCommand[] {
  const loads: ServiceCommand[] = [];
  const checks: ServiceCommand[] = [];
  for (const { key, snapshot } of downloads) {
    const { check, load, service } = commandsOf(view, key, nodeId) ?? {};
    if (service !== undefined && check !== undefined && purpose === "verify")
      checks.push({ kind: "check", key, line: check, service });
    if (snapshot.content !== "dump") continue;
    if (service === undefined || load === undefined)
      throw new FailedPreconditionError(
        `${describeSnapshot(snapshot)} is a dump, and no service has a load command for ${key}`,
      );
    loads.push({ kind: "load", key, line: load, service });
  }
  return [...loads, ...checks];
}

/** A load can run in any copy. A check can run in the last copy that loads, or in a later copy. */
function joinablePlans(plans: readonly CopyPlan[], { kind }: CopyCommand): readonly CopyPlan[] {
  if (kind === "load") return plans;
  const lastLoad = plans.findLastIndex(({ commands }) => commands[0].kind === "load");
  return lastLoad === -1 ? plans : plans.slice(lastLoad);
}

/** The name of the volume in the service's mount, which may have placeholders. */
function sourceOf(
  view: StoreView,
  service: Service,
  key: string,
  nodeId: NodeId,
): string | undefined {
  const volume = findVolume(view, key);
  const node = view.node(nodeId);
  if (volume === undefined || node === undefined) return undefined;
  if (volume.policy?.distributed) return volume.policy.distributed.source;
  const { slot = 1 } = usersOf(view, volume).find((user) => user.service.id === service.id) ?? {};
  return sourcesOf(view, service).find(
    (source) => mountedName(source, { service, slot }, node) === volume.name,
  );
}

function templateOf(view: StoreView, { id, revision }: Service): TaskSpec {
  return view.revision(id, revision)?.template ?? {};
}
