/**
 * Finds all that concerns a volume's name, and caches its reconciled records until any of that changes.
 * Readers therefore see a node's report in the command that stores it, also in a dry run, and while a
 * manager of an earlier release keeps the leader from storing records.
 */
import { Multimap } from "../../../../../shared/core/multimap.js";
import { type BackupRecord, CLUSTER_BACKUP } from "../../../../../shared/model/backup.js";
import type { NodeId, ServiceId } from "../../../../../shared/model/ids.js";
import type { Node } from "../../../../../shared/model/node.js";
import type { Revision } from "../../../../../shared/model/revision.js";
import type { Service } from "../../../../../shared/model/service.js";
import { canonicalText } from "../../../../../shared/model/stable-hash.js";
import { STANDBY_FORMAT } from "../../../../../shared/model/standby/replication.js";
import { asksForStandby } from "../../../../../shared/model/standby/standby-policy.js";
import { isPlaced, type Task } from "../../../../../shared/model/task.js";
import { isTerminal } from "../../../../../shared/model/task-state.js";
import { localVolumes } from "../../../../../shared/model/volumes/local-volumes.js";
import type { StoredRecord } from "../../../../../shared/records/record.js";
import type { Volume } from "../../../../../shared/records/volume.js";
import type { VolumeOperation } from "../../../../../shared/records/volume-operation.js";
import type { StoreEvent } from "../../../../store/core/change.js";
import { epochOf } from "../../../../store/core/epoch.js";
import { becameReadable } from "../../../../store/core/manager-formats.js";
import type { StateIndex } from "../../../../store/core/state-index.js";
import type { StoreView } from "../../../../store/core/view.js";
import { findRecord } from "../../../../store/records/core/read-records.js";
import { declaredSources, distributedPolicy } from "../model/distributed.js";
import {
  hasPlaceholders,
  isNumbered,
  namesOfTask,
  parseSlot,
  sourcesOf,
  sourcesOfName,
} from "../model/mounts.js";
import { isAutomatic } from "../model/operation-kinds.js";
import { copyNamesOn, type Report, reportOf } from "../model/reports.js";
import { hasBackups, recordNameOf } from "../model/volume-state.js";
import type { VolumeInput } from "../reconcile/draft.js";
import { reconcileVolumes } from "../reconcile/reconcile-volumes.js";
import { leftoversOf, takeOverEarlierRelease } from "../reconcile/take-over.js";
import { SameNameVolumes } from "./same-name-volumes.js";

type Edit = "add" | "delete";

interface Changed<T> {
  readonly before?: T | undefined;
  readonly after?: T | undefined;
}

export class VolumeIndex implements StateIndex {
  readonly #view: StoreView;
  readonly #nodesOfName = new Multimap<NodeId>();
  readonly #keysOfName = new Multimap<string>();
  /** `SERVICE_ID/NUMBER` by the names that they mount, and all with placeholders under the empty name. */
  readonly #revisionsOfName = new Multimap<string>();
  /** The services with a policy for the name, whose data may be distributed. */
  readonly #declarersOfName = new Multimap<ServiceId>();
  readonly #keysOfNode = new Multimap<string>();
  readonly #keysOfOwner = new Multimap<string>();
  readonly #keysOfSlot = new Multimap<string>();
  readonly #nodesOfLabel = new Multimap<NodeId>();
  /** Release 0.3.0 has left copies whose names say nothing of their volumes. */
  readonly #recordsOfCopyName = new Multimap<string>();
  readonly #standbyKeysOfName = new Multimap<string>();
  readonly #askingForStandby = new Set<ServiceId>();
  readonly #operations = new Map<string, VolumeOperation>();
  /** Thousands of backups can wait for their turn, and each reads this after every commit. */
  #sortedOperations: readonly VolumeOperation[] | undefined;
  readonly #cache = new Map<string, SameNameVolumes>();

  constructor(view: StoreView) {
    this.#view = view;
    for (const node of view.nodes()) this.#editNode("add", node);
    for (const record of view.records()) this.#editRecord("add", record);
    for (const record of view.backups()) this.#editBackup("add", record);
    for (const service of view.services()) this.#editService("add", service);
    for (const id of view.servicesWithTasks())
      for (const revision of view.revisions(id)) this.#editRevision("add", revision);
  }

  changed(event: StoreEvent): void {
    if (
      event.type === "record" &&
      event.after?.kind === "volume" &&
      onlyLogDiffers(event.before, event.after)
    ) {
      this.#cache
        .get(event.after.facts.name)
        ?.replaceLog(event.after.key, event.after.facts.backups);
      return;
    }
    if (event.type === "record") edit(event, (how, record) => this.#editRecord(how, record));
    else if (event.type === "backup") edit(event, (how, row) => this.#editBackup(how, row));
    else if (event.type === "revision")
      edit(event, (how, revision) => this.#editRevision(how, revision));
    else if (event.type === "service" && event.before?.frame !== event.after?.frame)
      edit(event, (how, service) => this.#editService(how, service));
    else if (event.type === "node" && event.before?.description !== event.after?.description)
      edit(event, (how, node) => this.#editNode(how, node));
    if (this.#cache.size > 0)
      for (const name of this.namesAffectedBy(event)) this.#cache.delete(name);
  }

  /** All names that a node, a record or a service has, sorted. */
  names(): readonly string[] {
    const earlier = this.#view.backups().map(({ id }) => id);
    const names = new Set([
      ...this.#nodesOfName.keys(),
      ...this.#keysOfName.keys(),
      ...this.#revisionsOfName.keys(),
      ...this.#declarersOfName.keys(),
      ...earlier,
    ]);
    return [...names].filter((name) => name !== "" && name !== CLUSTER_BACKUP).sort();
  }

  /** The names of which a volume may have a standby, sorted. */
  standbyNames(): readonly string[] {
    const mounted = [...this.#askingForStandby]
      .map((id) => this.#view.service(id))
      .filter((service) => service !== undefined)
      .flatMap((service) => sourcesOf(this.#view, service));
    const names = [...this.#standbyKeysOfName.keys(), ...mounted];
    return [...new Set(names.filter((name) => !hasPlaceholders(name)))].sort();
  }

  named(name: string): SameNameVolumes {
    const known = this.#cache.get(name);
    if (known !== undefined) return known;
    const view = this.#view;
    const input = this.#inputOf(name);
    const volumes = new SameNameVolumes(view, reconcileVolumes(view, input));
    // Clients can ask for any name, and those names must not fill the cache.
    if (volumes.all.length > 0 || input.services.length > 0) this.#cache.set(name, volumes);
    return volumes;
  }

  /** The records as they are in the store, ordered by key. */
  stored(name: string): Volume[] {
    return this.#storedOf(this.#keysOfName.get(name));
  }

  /** The running operations, ordered by id. */
  operations(): readonly VolumeOperation[] {
    this.#sortedOperations ??= [...this.#operations.values()].sort((a, b) =>
      a.id < b.id ? -1 : 1,
    );
    return this.#sortedOperations;
  }

  /** The services that mount the name now, without placeholders. */
  servicesOf(name: string): readonly Service[] {
    return this.#serviceIds([name])
      .map((id) => this.#view.service(id))
      .filter((service) => service !== undefined)
      .filter((service) => sourcesOfName(this.#view, name, service).includes(name));
  }

  /** The services that declare a backup policy for the name, ordered by id. */
  declarersOf(name: string): readonly Service[] {
    return this.#declarersOfName
      .get(name)
      .sort()
      .map((id) => this.#view.service(id))
      .filter((service) => service !== undefined);
  }

  /** The services of which any revision may mount one of the names. */
  possibleUsers(
    names: readonly string[] = [...this.#revisionsOfName.keys()],
  ): readonly ServiceId[] {
    return names.length === 0 ? [] : this.#serviceIds([...names, ""]);
  }

  /** The stored volumes that the slot has used. */
  keysOfSlot(slot: string): readonly string[] {
    return this.#keysOfSlot.get(slot);
  }

  /** The nodes with a copy that was created for the slot. */
  nodesOfLabel(slot: string): readonly NodeId[] {
    return this.#nodesOfLabel.get(slot).sort();
  }

  /** The names whose volumes the event may change, some of them repeatedly. */
  namesAffectedBy(event: StoreEvent): readonly string[] {
    const own = this.#ownNames(event);
    const hasStandbys = this.#askingForStandby.size > 0 || !this.#standbyKeysOfName.isEmpty;
    if (!hasStandbys) return own;
    if (event.type === "node" && becameReadable(this.#view, event.before, STANDBY_FORMAT))
      return this.names();
    return [...own, ...this.#namesOfGroups(this.#slotsChangedBy(event))];
  }

  #slotsChangedBy(event: StoreEvent): readonly string[] {
    if (event.type === "record")
      return beforeAndAfter(event).flatMap(({ facts, kind }) =>
        kind === "volume" ? facts.slots : [],
      );
    if (event.type !== "service" || !changesMounts(event)) return [];
    const keys = beforeAndAfter(event).flatMap(({ frame }) =>
      this.#keysOfOwner.get(frame.Name ?? ""),
    );
    return this.#storedOf(keys).flatMap(({ slots }) => slots);
  }

  /** A standby extends to the volumes that slots connect, however indirectly. */
  #namesOfGroups(first: readonly string[]): readonly string[] {
    const slots = new Set(first.filter(isNumbered));
    const keys = new Set<string>();
    for (const slot of slots) {
      const unseen = this.keysOfSlot(slot).filter((key) => !keys.has(key));
      for (const volume of this.#storedOf(unseen)) {
        keys.add(volume.key);
        for (const linked of volume.slots.filter(isNumbered)) slots.add(linked);
      }
    }
    return [...keys].map(recordNameOf);
  }

  #storedOf(keys: readonly string[]): Volume[] {
    return keys
      .toSorted()
      .map((key) => findRecord(this.#view, "volume", key))
      .filter((record) => record !== undefined)
      .map(({ facts, key }) => ({ key, ...facts }));
  }

  #ownNames(event: StoreEvent): readonly string[] {
    if (event.type === "task") {
      const task = event.after ?? event.before;
      const isRelevant =
        !this.#revisionsOfName.isEmpty && useOf(event.before) !== useOf(event.after);
      return isRelevant && task !== undefined ? namesOfTask(this.#view, task) : [];
    }
    if (event.type === "node") return beforeAndAfter(event).flatMap((node) => this.namesOn(node));
    if (event.type === "cluster")
      return event.before?.epoch === event.after?.epoch ? [] : this.names();
    if (event.type === "backup")
      return beforeAndAfter(event).flatMap((record) => [record.id, ...leftoversOf(record)]);
    if (event.type === "record")
      return listingOf(event.before) === listingOf(event.after)
        ? beforeAndAfter(event).flatMap(namesInRecord)
        : this.names();
    if (event.type === "revision") return this.#namesOfRevisions(beforeAndAfter(event));
    if (event.type !== "service" || !changesMounts(event)) return [];
    return beforeAndAfter(event).flatMap((service) => [
      ...declaredSources(service).keys(),
      ...this.#namesOfRevisions(this.#view.revisions(service.id)),
      ...this.#keysOfOwner.get(service.frame.Name ?? "").map(recordNameOf),
    ]);
  }

  /** The names of the volumes that the node reports, or has according to their records. */
  namesOn(node: Node): readonly string[] {
    const reported = [...copyNamesOn(node).keys()];
    const owners = reported.flatMap((name) => this.#recordsOfCopyName.get(name));
    return [...reported, ...[...owners, ...this.#keysOfNode.get(node.id)].map(recordNameOf)];
  }

  #namesOfRevisions(revisions: readonly Revision[]): readonly string[] {
    const sources = revisions.flatMap(({ template }) => localVolumes(template));
    return sources.some(hasPlaceholders) ? [...sources, ...this.names()] : sources;
  }

  #serviceIds(names: readonly string[]): readonly ServiceId[] {
    const revisions = names.flatMap((name) => this.#revisionsOfName.get(name));
    return [
      ...new Set(
        revisions.map((revision) => revision.slice(0, revision.lastIndexOf("/")) as ServiceId),
      ),
    ].sort();
  }

  #inputOf(name: string): VolumeInput {
    const view = this.#view;
    const records = takeOverEarlierRelease(view, name, this.stored(name));
    const operations = this.operations().filter(({ epoch }) => epoch === epochOf(view));
    const blocking = operations.filter((operation) => !isAutomatic(operation));
    const backups = blocking.filter(({ operation }) => operation === "backup");
    const verifications = operations.filter(isAutomatic);
    return {
      name,
      ...records,
      reports: this.#reportsOf(name, records.stored),
      services: this.servicesOf(name),
      distributedPolicy: this.declarersOf(name)
        .map((service) => distributedPolicy(view, service, name))
        .find((policy) => policy !== undefined),
      busyKeys: new Set(blocking.flatMap(({ volumes }) => volumes)),
      backingUpKeys: new Set(backups.flatMap(({ volumes }) => volumes)),
      verifyingKeys: new Set(verifications.flatMap(({ volumes }) => volumes)),
      ...(this.#askingForStandby.size > 0 && {
        volumesOfSlot: (slot: string) => this.#storedOf(this.keysOfSlot(slot)),
      }),
    };
  }

  #reportsOf(name: string, stored: readonly Volume[]): readonly Report[] {
    const isCopyOfOtherVolume = this.#recordsOfCopyName.get(name).length > 0;
    if (isCopyOfOtherVolume) return [];
    const recordedNames = stored.flatMap(({ copies }) => copies.map((copy) => copy.name));
    const names = [name, ...recordedNames];
    const reports: Report[] = [];
    for (const volumeName of new Set(names)) {
      for (const nodeId of this.#nodesOfName.get(volumeName).sort()) {
        const node = this.#view.node(nodeId);
        const copyNames = copyNamesOn(node).get(volumeName) ?? [];
        reports.push(
          ...copyNames.map((copy) => reportOf(node, copy)).filter((report) => report !== undefined),
        );
      }
    }
    return reports;
  }

  #editNode(how: Edit, node: Node): void {
    for (const name of copyNamesOn(node).keys()) this.#nodesOfName[how](name, node.id);
    for (const slot of Object.values(node.description?.Volumes ?? {}))
      this.#nodesOfLabel[how](slot, node.id);
  }

  #editRevision(how: Edit, { number, serviceId, template }: Revision): void {
    for (const source of localVolumes(template))
      this.#revisionsOfName[how](hasPlaceholders(source) ? "" : source, `${serviceId}/${number}`);
  }

  #editService(how: Edit, service: Service): void {
    for (const key of declaredSources(service).keys()) this.#declarersOfName[how](key, service.id);
    if (asksForStandby(service.frame.Labels)) this.#askingForStandby[how](service.id);
  }

  #editBackup(how: Edit, record: BackupRecord): void {
    for (const name of leftoversOf(record))
      if (name !== record.id) this.#recordsOfCopyName[how](name, `${record.id}@`);
  }

  #editRecord(how: Edit, { facts, key, kind }: StoredRecord): void {
    if (kind === "volume-operation") {
      if (how === "add") this.#operations.set(key, facts);
      else this.#operations.delete(key);
      this.#sortedOperations = undefined;
    }
    if (kind !== "volume") return;
    this.#keysOfName[how](facts.name, key);
    if (facts.standby !== undefined) this.#standbyKeysOfName[how](facts.name, key);
    if (facts.standby?.node !== undefined) this.#keysOfNode[how](facts.standby.node.id, key);
    for (const slot of facts.slots) {
      this.#keysOfOwner[how](parseSlot(slot).owner, key);
      this.#keysOfSlot[how](slot, key);
    }
    for (const { name, nodeId } of facts.copies) {
      this.#keysOfNode[how](nodeId, key);
      if (name !== facts.name) this.#recordsOfCopyName[how](name, key);
    }
  }
}

/** Schedules write the logs of all volumes of a name in turn, which must not reconcile them each time. */
function onlyLogDiffers(before: StoredRecord | undefined, after: StoredRecord<"volume">): boolean {
  const summary = ({ facts }: typeof after): string =>
    canonicalText({ ...facts, backups: hasBackups(facts) });
  return before?.kind === "volume" && summary(before) === summary(after);
}

function changesMounts({ after, before }: Changed<Service>): boolean {
  return before?.frame !== after?.frame || before?.revision !== after?.revision;
}

function beforeAndAfter<T>({ after, before }: Changed<T>): T[] {
  return [before, after].filter((object) => object !== undefined);
}

function edit<T>({ after, before }: Changed<T>, apply: (how: Edit, object: T) => void): void {
  if (before !== undefined) apply("delete", before);
  if (after !== undefined) apply("add", after);
}

function useOf(task: Task | undefined): "ended" | "none" | "placed" {
  if (task === undefined || !isPlaced(task)) return "none";
  return isTerminal(task.status.state) ? "ended" : "placed";
}

/** What `mayHaveBackups` reads of the repository. */
function listingOf(record: StoredRecord | undefined): number | undefined {
  return record?.kind === "repository" && record.facts.settings !== undefined
    ? (record.facts.knownEpoch ?? -1)
    : undefined;
}

function namesInRecord({ facts, kind }: StoredRecord): readonly string[] {
  if (kind === "volume") return [facts.name, ...facts.copies.map(({ name }) => name)];
  return kind === "volume-operation" ? facts.volumes.map(recordNameOf) : [];
}
