/** Describes the changes of a user's command for the audit log, by object and names of fields. */
import type { AuditEntry } from "../../../../shared/model/audit-entry.js";
import { isBackupOperation } from "../../../../shared/model/backup.js";
import type { ClientCertificate } from "../../../../shared/model/client-certificate.js";
import type { Cluster } from "../../../../shared/model/cluster.js";
import { isRemoved, type Network, networkName } from "../../../../shared/model/network.js";
import { nodeHostname } from "../../../../shared/model/node.js";
import { isRegistryHost } from "../../../../shared/model/registry-host.js";
import { type Service, serviceName } from "../../../../shared/model/service.js";
import { canonicalText } from "../../../../shared/model/stable-hash.js";
import type { StoreEvent } from "../../../store/core/change.js";
import type { StoreView } from "../../../store/core/view.js";
import { type RecordChange, recordChange } from "../../../store/records/core/read-records.js";

export type DescribedChange = Pick<
  AuditEntry,
  "action" | "fields" | "objectId" | "objectName" | "objectType"
>;

interface ObjectChange {
  readonly objectType: string;
  readonly objectId: string;
  readonly objectName: string;
  /** The parts that users set; undefined for an object that did not exist, or does not any more. */
  readonly before: unknown;
  readonly after: unknown;
}

/** A new version of a secret may change hundreds of services in one command. */
const OBJECTS_MAX = 10;

/** @param view the state after the changes */
export function describeChanges(
  view: StoreView,
  events: readonly StoreEvent[],
): readonly DescribedChange[] {
  const described = events.flatMap((event) => objectChanges(view, event)).map(describe);
  if (described.length <= OBJECTS_MAX) return described;
  const shown = described.slice(0, OBJECTS_MAX - 1);
  const others = described.length - shown.length;
  const rest = { objectId: "", objectName: `${others} others`, fields: "" };
  return [...shown, { ...(described[OBJECTS_MAX] as DescribedChange), ...rest }];
}

function describe({ before, after, ...object }: ObjectChange): DescribedChange {
  if (before === undefined) return { ...object, action: "create", fields: "" };
  if (after === undefined) return { ...object, action: "remove", fields: "" };
  return { ...object, action: "update", fields: changedFields(before, after).join(", ") };
}

/** Tasks, revisions and allocations get no entries, because they follow from the objects that users change. */
function objectChanges(view: StoreView, event: StoreEvent): readonly ObjectChange[] {
  const ofRecord = recordChange(event);
  if (ofRecord !== undefined) return changesOfRecord(ofRecord);
  const { type, before, after } = event;
  if (type === "attachment" || type === "record" || type === "revision" || type === "task")
    return [];
  const id = (after ?? before)?.id ?? "";
  const named = (objectName: string): Omit<ObjectChange, "after" | "before"> => ({
    objectType: type,
    objectId: id,
    objectName,
  });
  switch (type) {
    case "service": {
      const frame = (event.after ?? event.before)?.frame ?? {};
      const specs = {
        before: event.before && specOf(view, event.before),
        after: event.after && specOf(view, event.after),
      };
      return [{ ...named(serviceName(frame)), ...specs }];
    }
    case "node": {
      const node = event.after ?? event.before;
      const specs = { before: event.before?.spec, after: event.after?.spec };
      return [{ ...named(node === undefined ? "" : nodeHostname(node)), ...specs }];
    }
    case "network": {
      const name = networkName((event.after ?? event.before)?.spec ?? {});
      return [
        { ...named(name), before: networkSpec(event.before), after: networkSpec(event.after) },
      ];
    }
    case "secret":
    case "config": {
      const name = (event.after ?? event.before)?.spec.Name ?? "";
      const specs = { before: event.before?.spec, after: event.after?.spec };
      return [{ ...named(name), ...specs }];
    }
    case "registryCredential": {
      if (!isRegistryHost(id)) return [];
      const fieldsOf = (auth: string | undefined): object | undefined =>
        auth === undefined ? undefined : { Login: auth };
      const logins = { before: fieldsOf(event.before?.auth), after: fieldsOf(event.after?.auth) };
      return [{ ...named(id), ...logins, objectType: "registry" }];
    }
    case "image": {
      const names = {
        before: event.before && { Names: event.before.names },
        after: event.after && { Names: event.after.names },
      };
      return [{ ...named(event.before?.names[0] ?? ""), ...names }];
    }
    case "backup":
      return [];
    case "cluster":
      return clusterChanges(event.before, event.after);
  }
}

function changesOfRecord({ after, before, key, kind, uid }: RecordChange): readonly ObjectChange[] {
  const record = after ?? before;
  const isUpdate = before !== undefined && after !== undefined;
  // A volume's record changes through an operation or the removal of a copy, which have entries of their own.
  if (kind === "volume") return [];
  // These records belong to a service, whose changes have entries.
  if (kind === "one-off" || kind === "route-owners") return [];
  // The entry of a deployment is the creation of its release. Leases and notes on earlier releases get none.
  if (kind === "deployment" || kind === "deployment-part") return [];
  if (kind === "release" && isUpdate) return [];
  // The entries of the rebooted nodes show the progress of a reboot.
  if (kind === "reboot" && isUpdate) return [];
  if (kind === "operation") return cancellations(before, after);
  if (kind === "repository") {
    const settingsIn = (stored: RecordChange["before"]): object => ({
      Repository: stored?.kind === kind ? stored.facts.settings : undefined,
    });
    const from = settingsIn(before);
    const to = settingsIn(after);
    const change = {
      objectType: "backup",
      objectId: key,
      objectName: key,
      before: from,
      after: to,
    };
    return changedFields(from, to).length === 0 ? [] : [change];
  }
  if (record?.kind === "volume-operation") {
    const { operation, volumes } = record.facts;
    const objectType = isBackupOperation(operation) ? "backup" : "volume";
    const fields = { [operation]: key, ...(!after && { cancel: key }) };
    return volumes.map((name) => ({
      objectType,
      objectId: name,
      objectName: name,
      before: {},
      after: fields,
    }));
  }
  const facts = { before: before?.facts, after: after?.facts };
  const objectName =
    record?.kind === "route-maintenance" ? (record.facts.addresses[0] ?? key) : key;
  return [{ objectType: kind, objectId: uid, objectName, ...facts }];
}

/** The objects that an operation changes have their own entries. Only its cancellation needs one. */
function cancellations(
  before: RecordChange["before"],
  after: RecordChange["after"],
): readonly ObjectChange[] {
  if (before?.kind !== "operation" || after?.kind !== "operation") return [];
  const { ID, IsCancelled, Kind, Subject } = after.facts.operation;
  if (IsCancelled === before.facts.operation.IsCancelled) return [];
  const object = { objectType: "operation", objectId: ID, objectName: `${Kind} of ${Subject}` };
  return [{ ...object, before: {}, after: { cancel: ID } }];
}

function specOf(view: StoreView, { id, revision, frame, schedule, update }: Service): object {
  // The canaries and the run count as fields, because a promotion or the start of a run changes nothing else.
  const Canaries = update?.canaryFrom;
  return {
    ...frame,
    Canaries,
    Run: schedule?.runs.at(-1)?.number,
    TaskTemplate: view.revision(id, revision)?.template,
  };
}

/** Returns undefined for a removed network, whose object stays until its last task has ended. */
function networkSpec(network: Network | undefined): object | undefined {
  if (network === undefined || isRemoved(network)) return undefined;
  return { ...network.spec, Subnets: network.subnets };
}

function clusterChanges(
  before: Cluster | undefined,
  after: Cluster | undefined,
): readonly ObjectChange[] {
  const settings = { objectType: "swarm", objectId: "", objectName: "" };
  const from = settingsOf(before);
  const to = settingsOf(after);
  const hasNewSettings = changedFields(from, to).length > 0;
  return [
    ...(hasNewSettings ? [{ ...settings, before: from, after: to }] : []),
    ...certificateChanges(before?.clientCertificates ?? [], after?.clientCertificates ?? []),
  ];
}

function settingsOf(cluster: Cluster | undefined): object | undefined {
  if (cluster === undefined) return undefined;
  const { authority, dataPath, joinTokens, rootRotation, spec, unlockKey } = cluster;
  return {
    ...spec,
    DataPath: dataPath,
    JoinTokens: joinTokens,
    RootCertificate: [authority, rootRotation],
    UnlockKey: unlockKey,
  };
}

function certificateChanges(
  before: readonly ClientCertificate[],
  after: readonly ClientCertificate[],
): readonly ObjectChange[] {
  const changes: ObjectChange[] = [];
  for (const certificate of after) {
    const { id, name, revokedAtMs } = certificate;
    const former = before.find((stored) => stored.id === id);
    if (former !== undefined && former.revokedAtMs === revokedAtMs) continue;
    changes.push({
      objectType: "client-cert",
      objectId: id,
      objectName: name,
      before: former && certificate,
      // The audit log shows a revocation as a removal.
      after: revokedAtMs === undefined ? certificate : undefined,
    });
  }
  return changes;
}

/** A longer path is not followed, because it would be repeated for each field below it. */
const PATH_LENGTH_MAX = 200;
/** The keys of these objects are users' texts, and not fields. */
const MAPS: ReadonlySet<string> = new Set(["DriverOpts", "Labels", "Options", "Sysctls"]);

/** Lists the fields in which two specs differ, such as `TaskTemplate.ContainerSpec.Image`. */
function changedFields(before: unknown, after: unknown, path = ""): readonly string[] {
  if (before === after) return [];
  const isMap = MAPS.has(path.slice(path.lastIndexOf(".") + 1));
  if (!isObject(before) || !isObject(after) || isMap || path.length > PATH_LENGTH_MAX)
    return canonicalText(before) === canonicalText(after) ? [] : [path];
  const names = new Set([...Object.keys(before), ...Object.keys(after)]);
  return [...names]
    .sort()
    .flatMap((name) =>
      changedFields(before[name], after[name], path === "" ? name : `${path}.${name}`),
    );
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
