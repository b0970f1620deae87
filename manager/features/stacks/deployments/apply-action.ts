/** Makes the changes of a deployment or a rollback, with the functions that the routes of the API use. */
import type { FileName } from "../../../../shared/docker-api/deployment.js";
import type { LogLine } from "../../../../shared/docker-api/operation.js";
import type { ObjectRestore } from "../../../../shared/docker-api/release.js";
import { assert } from "../../../../shared/errors/assert.js";
import { NameConflictError, NotFoundError } from "../../../../shared/errors/cluster-error.js";
import {
  type NetworkId,
  newId,
  type SecretId,
  type ServiceId,
} from "../../../../shared/model/ids.js";
import { withKeptRoutes } from "../../../../shared/model/route-moves.js";
import { STACK_LABEL, stackOf } from "../../../../shared/model/stack.js";
import { shouldRun } from "../../../../shared/model/task-state.js";
import type { Random } from "../../../../shared/ports/random.js";
import type { FeatureRules } from "../../../api/feature-rules.js";
import { SECRET, withCurrentFiles } from "../../../api/lookup/core/file-kind.js";
import { findFile, findService } from "../../../api/lookup/core/find-object.js";
import { createNetwork } from "../../../api/networks/create-network.js";
import { decodeRegistryAuth } from "../../../api/registries/stored-auth.js";
import { checkFileSpec, planFileUpdate } from "../../../api/secrets/core/file-changes.js";
import {
  planCleanup,
  planNewVersion,
  planServiceRotation,
} from "../../../api/secrets/core/rotation.js";
import { acceptSpec, createChange, updateChange } from "../../../api/services/accept-service.js";
import { planServiceUpdate } from "../../../api/services/core/service-changes.js";
import { ignoredSettings } from "../../../networks/core/ignored-settings.js";
import { planServiceCredential } from "../../../orchestration/orchestrator/core/updater/service-credential.js";
import { createRecord, removeRecord } from "../../../store/records/write-records.js";
import type { Transaction } from "../../../store/store-access.js";
import { switchRoutes } from "../../routes/route-owners.js";
import { notingCancelledMigration } from "../releases/cancelled-migrations.js";
import { readUpload, readWanted, removeUpload } from "../releases/deployment-parts.js";
import { type Deployer, leaseOf } from "../releases/deployments.js";
import { wantedFile, wantedService } from "./core/derive-stages.js";
import type { Action, StagedService } from "./core/stage.js";
import { applyImageCheck } from "./image-check.js";
import { getsRecord } from "./plan/core/runs-once.js";
import { completeWantedSpec } from "./plan/core/wanted-spec.js";
import { kindOf } from "./rollback/core/restore-changes.js";
import { restoreChanges } from "./rollback/restore-object.js";

export interface Actor extends Deployer {
  readonly random: Random;
  readonly features: readonly FeatureRules[];
}

/**
 * @returns the lines for the operation's log, in the words of `docker stack deploy`
 * @throws ClusterError
 */
export function applyAction(tx: Transaction, actor: Actor, action: Action): LogLine[] {
  const { random, stack } = actor;
  switch (action.kind) {
    case "begin-image-check":
    case "renew-image-check":
    case "end-image-check":
      applyImageCheck(tx, actor, action);
      return [];
    case "serve-routes":
      switchRoutes(tx, stack, action.change);
      return [];
    case "create-network": {
      const { network } = action;
      createNetwork(tx, newId<NetworkId>(random), network, random);
      const log: LogLine[] = [{ Text: `Creating network ${network.Name ?? ""}` }];
      const warning = ignoredSettings(network);
      if (warning) log.push({ Text: `WARNING: ${warning}`, IsWarning: true });
      return log;
    }
    case "adopt-secret":
      adoptSecret(tx, stack, action.name);
      return [];
    case "put-file":
      return putFile(tx, actor, action.file);
    case "label-file":
      labelFile(tx, stack, action.file);
      return [];
    case "restore-file":
      return restore(tx, actor, action.file);
    case "remove-file": {
      const { Kind, Name } = action.file;
      const kind = kindOf(action.file);
      const { id } = findFile(Kind, kind.all(tx.view), Name);
      for (const feature of actor.features) feature.releaseFile?.(tx, id);
      tx.apply(kind.remove(id));
      return [{ Text: `Removing ${Kind} ${Name}` }];
    }
    case "rotate-in-service":
      rotateInService(tx, actor, action.file, action.name);
      return [];
    case "remove-service": {
      const service = tx.view.service(action.id as ServiceId);
      if (service !== undefined)
        notingCancelledMigration(tx, stack, service, () =>
          tx.apply({ kind: "remove-service", serviceId: service.id }),
        );
      const purpose = action.isReplaced === true ? " to create it again" : "";
      return [{ Text: `Removing service ${action.name}${purpose}` }];
    }
    case "stop-services":
      return action.names.map((name) => stopTasks(tx, name));
    case "restart-services":
      return action.names.flatMap((name) => restartTasks(tx, actor, name));
    case "deploy-service":
      return deployService(tx, actor, action.service);
  }
}

function deployService(tx: Transaction, actor: Actor, service: StagedService): LogLine[] {
  const { mayRunOnce, name } = service;
  const present = tx.view.serviceByName(name);
  const isRecorded = mayRunOnce === true && getsRecord(tx.view, present);
  const log = notingCancelledMigration(tx, actor.stack, present, () =>
    writeService(tx, actor, service),
  );
  if (isRecorded)
    createRecord(tx, { kind: "runs-once", key: findService(tx.view, name).id, facts: {} });
  if (mayRunOnce === false && present !== undefined) removeRecord(tx, "runs-once", present.id);
  return log;
}

/** The slots stay without tasks until the service gets another revision. */
function stopTasks(tx: Transaction, name: string): LogLine {
  const { id } = findService(tx.view, name);
  for (const { desired, id: taskId } of tx.view.tasksOfService(id))
    if (shouldRun(desired)) tx.apply({ kind: "want-task", taskId, desired: "shutdown" });
  return { Text: `Stopping service ${name}` };
}

/** The service keeps its spec, and gets the revision that ends a stop. */
function restartTasks(tx: Transaction, { by }: Actor, name: string): LogLine[] {
  const { atMs, view } = tx;
  const service = view.serviceByName(name);
  const present = service && view.revision(service.id, service.revision)?.template;
  if (service === undefined || present === undefined) return [];
  const template = { ...present, ForceUpdate: (present.ForceUpdate ?? 0) + 1 };
  const planned = { atMs, by: by.Agent, expectedVersion: service.version };
  tx.apply(planServiceUpdate(view, service, { frame: service.frame, template }, planned));
  return [{ Text: `Starting service ${name} again` }];
}

function writeService(tx: Transaction, actor: Actor, service: StagedService): LogLine[] {
  const { isForced = false, keptRoutes = [], name, write } = service;
  const present = tx.view.serviceByName(name);
  if (write === "put") return putService(tx, actor, service);
  if (write === "keep") {
    if (present === undefined) throw new NotFoundError("service", name);
    return [{ Text: `Keeping service ${name} (id: ${present.id})` }];
  }
  const restarts =
    (present && tx.view.revision(present.id, present.revision)?.template.ForceUpdate) ?? 0;
  return restore(tx, actor, {
    Kind: "service",
    Name: name,
    KeptRoutes: [...keptRoutes],
    ...(isForced && { ForceUpdate: restarts + 1 }),
  });
}

function restore(tx: Transaction, actor: Actor, object: ObjectRestore): LogLine[] {
  for (const change of restoreChanges(tx, actor, object, actor.random)) tx.apply(change);
  return [{ Text: `Restoring ${object.Kind} ${object.Name}` }];
}

function putService(tx: Transaction, actor: Actor, service: StagedService): LogLine[] {
  const { atMs, view } = tx;
  const { createsRevision = false, isForced = false, keptRoutes = [], name } = service;
  const wanted = wantedService(readWanted(view, actor.stack), name);
  const present = view.serviceByName(name);
  if (present !== undefined && stackOf(present) !== actor.stack)
    throw new NameConflictError("service", name);

  const commit = leaseOf(view, actor).facts.release.Source?.Commit;
  const complete = completeWantedSpec(view, wanted.Spec, {
    isForced,
    ...(createsRevision && { source: { commit } }),
  });
  const { frame, template } = acceptSpec(
    withKeptRoutes(complete, present?.frame, keptRoutes),
    actor,
  );
  const spec = { frame, template: withCurrentFiles(view, template) };
  const id = present?.id ?? newId<ServiceId>(actor.random);
  const auth = decodeRegistryAuth(wanted.RegistryAuth);
  const credential = planServiceCredential(view, id, auth === undefined ? "current" : { auth });
  const authorship = { atMs, by: actor.by.Agent };
  if (present === undefined) tx.apply(createChange(view, id, spec, authorship));
  else
    tx.apply(
      updateChange(view, present, spec, { ...authorship, expectedVersion: present.version }),
    );
  for (const change of credential) tx.apply(change);
  return [{ Text: present ? `Updating service ${name} (id: ${id})` : `Creating service ${name}` }];
}

function putFile(tx: Transaction, { random, stack }: Actor, file: FileName): LogLine[] {
  const { atMs, view } = tx;
  const { Kind, Name } = file;
  const kind = kindOf(file);
  const wanted = readWanted(view, stack);
  const { Bytes: bytes = 0, Spec: sent = {} } = wantedFile(wanted, file);
  const current = kind.byName(view, Name);
  const data = readUpload(view, stack, file);
  assert(data !== undefined, "the dry run has checked the upload");
  removeUpload(tx, stack, file);
  const spec = checkFileSpec(kind, sent, { base64: data, bytes });
  const id = newId<SecretId>(random);
  if (current === undefined) {
    tx.apply(kind.create({ id, version: 0, createdAtMs: atMs, updatedAtMs: atMs, spec, data }));
    return [{ Text: `Creating ${Kind} ${Name}` }];
  }
  // Another stack has generated this secret since the dry run, and both stacks share it.
  if (Kind === "secret" && wanted.GeneratedSecrets?.includes(Name) === true) return [];
  if (current.spec.Labels?.[STACK_LABEL] !== spec.Labels?.[STACK_LABEL])
    throw new NameConflictError(Kind, Name);
  for (const change of planNewVersion(kind, view, current, { id, data })) tx.apply(change);
  for (const change of planCleanup(kind, view, Name)) tx.apply(change);
  labelFile(tx, stack, file);
  return [{ Text: `Rotating ${Kind} ${Name}` }];
}

function labelFile(tx: Transaction, stack: string, file: FileName): void {
  const kind = kindOf(file);
  const { Spec: spec = {} } = wantedFile(readWanted(tx.view, stack), file);
  const stored = findFile(file.Kind, kind.all(tx.view), file.Name);
  tx.apply(planFileUpdate(kind, stored, { spec, data: { base64: "", bytes: 0 } }, stored.version));
}

function rotateInService(tx: Transaction, { by }: Actor, file: FileName, name: string): void {
  const { atMs, view } = tx;
  const id = view.serviceByName(name)?.id;
  if (id === undefined) return;
  const change = planServiceRotation(
    kindOf(file),
    view,
    { id, name: file.Name },
    { atMs, by: by.Agent },
  );
  if (change === undefined) return;
  tx.apply(change);
  for (const kept of planServiceCredential(view, id, "current")) tx.apply(kept);
}

function adoptSecret(tx: Transaction, stack: string, name: string): void {
  const secret = tx.view.secretByName(name);
  const { [STACK_LABEL]: owner, ...labels } = secret?.spec.Labels ?? {};
  if (secret !== undefined && owner === stack)
    tx.apply(SECRET.update(secret.id, { ...secret.spec, Labels: labels }));
}
