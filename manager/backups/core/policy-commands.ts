/** Which commands of policies run in which service, and on which restored copies. */
import type { TaskSpec } from "../../../shared/docker-api/task-spec.js";
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import { type BackupPolicy, backupPolicyOf } from "../../../shared/model/backup-policy.js";
import type { NodeId } from "../../../shared/model/ids.js";
import type { Service } from "../../../shared/model/service.js";
import type { StoreView } from "../../store/core/view.js";
import { findDistributed, findVolume, policyOf } from "../../volumes/core/lookup/read-volumes.js";
import { usersOf } from "../../volumes/core/lookup/volume-users.js";
import { mountedName, sourcesOf } from "../../volumes/core/model/mounts.js";
import { forVerification, serviceCopyTemplate, withOwnSocketFolders } from "./helper-templates.js";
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

/** One start of a copy of a service. */
export interface CopyPlan {
  readonly service: Service;
  readonly template: TaskSpec;
  readonly commands: [CopyCommand, ...CopyCommand[]];
}

/**
 * All dumps are loaded before the first check, which may read any volume of its service.
 * @throws FailedPreconditionError
 */
export function planServiceCopies(
  view: StoreView,
  nodeId: NodeId,
  copies: readonly Download[],
  purpose: "beside" | "restore" | "verify",
): readonly CopyPlan[] {
  const loads: (CopyCommand & { readonly service: Service })[] = [];
  const checks: typeof loads = [];
  for (const { key, snapshot } of copies) {
    const { check, load, service } = commandsOf(view, key, nodeId) ?? {};
    if (service && check !== undefined && purpose === "verify")
      checks.push({ kind: "check", key, line: check, service });
    if (snapshot.content !== "dump") continue;
    if (service === undefined || load === undefined)
      throw new FailedPreconditionError(
        `${describeSnapshot(snapshot)} is a dump, and no service has a load command for ${key}`,
      );
    loads.push({ kind: "load", key, line: load, service });
  }
  const all = [...loads, ...checks];
  const standIns: CopyPlan[] = [];
  for (const { service, ...command } of all) {
    // A check can join the last copy that loads, or any after it.
    const lastLoad = standIns.findLastIndex(({ commands }) => commands[0].kind === "load");
    const open = command.kind === "load" ? standIns : standIns.slice(Math.max(lastLoad, 0));
    const same = open.find((one) => one.service.id === service.id);
    if (same) {
      same.commands.push(command);
      continue;
    }
    const mounted = copies.flatMap(({ into: name, key }) => {
      const source = sourceOf(view, service, key, nodeId);
      const hasCommand = all.some((one) => one.key === key && one.service.id === service.id);
      return source === undefined || name === "" ? [] : { source, name, hasCommand };
    });
    const copy = serviceCopyTemplate(templateOf(view, service), nodeId, mounted);
    const template = findDistributed(view, command.key) ? withOwnSocketFolders(copy) : copy;
    standIns.push({
      service,
      template: purpose === "restore" ? template : forVerification(template),
      commands: [command],
    });
  }
  return standIns;
}

/** The name of the volume as the service's mount has it, which may be with placeholders. */
function sourceOf(
  view: StoreView,
  service: Service,
  key: string,
  nodeId: NodeId,
): string | undefined {
  const [volume, node] = [findVolume(view, key), view.node(nodeId)];
  if (volume === undefined || node === undefined) return undefined;
  if (volume.policy?.distributed) return volume.policy.distributed.source;
  const { slot = 1 } = usersOf(view, volume).find((one) => one.service.id === service.id) ?? {};
  return sourcesOf(view, service).find(
    (source) => mountedName(source, { service, slot }, node) === volume.name,
  );
}

function templateOf(view: StoreView, { id, revision }: Service): TaskSpec {
  return view.revision(id, revision)?.template ?? {};
}
