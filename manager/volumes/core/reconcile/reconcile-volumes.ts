/**
 * Brings the records of all volumes of one name in line with what nodes report and services declare.
 * Applied to its own result, it changes nothing. Without records it takes over what it finds.
 */
import { Multimap } from "../../../../shared/core/multimap.js";
import { nodeHostname } from "../../../../shared/model/node.js";
import type { Service } from "../../../../shared/model/service.js";
import { hasOneCopy, volumesStay } from "../../../../shared/model/volumes/local-volumes.js";
import type { Volume, VolumeCopy, VolumeFacts } from "../../../../shared/records/volume.js";
import { epochOf } from "../../../store/core/epoch.js";
import type { StoreView } from "../../../store/core/view.js";
import { keptName, scratchName } from "../model/copy-names.js";
import { isNumbered, parseSlot, userOfSlot } from "../model/mounts.js";
import { copyOfReport, isProvisional, optionsOf, type Report, reportOf } from "../model/reports.js";
import { declaredPolicy, withPolicy } from "../model/volume-policy.js";
import {
  currentCopy,
  currentNode,
  emptyVolume,
  hasBackups,
  hasContent,
  isLostMember,
  isSpare,
} from "../model/volume-state.js";
import { type Arrival, chooseCurrent, isContested, withCurrent } from "./choose-current.js";
import { type Claim, claimsOn } from "./claims.js";
import { followReport, inEpoch, matchReports } from "./follow-copies.js";

/** A service finds its volumes when it is created again, but jobs with new names must not fill a record. */
const FORMER_SLOTS_MAX = 256;

export interface VolumeInput {
  readonly name: string;
  readonly stored: readonly Volume[];
  /** Whether `stored` comes from release 0.3.0, whose backups are those of the copies that exist. */
  readonly isTakenOver: boolean;
  readonly reports: readonly Report[];
  /** Those that mount the name, without placeholders. */
  readonly services: readonly Service[];
  /** The policy of the replicated or shared data that has the name as its key. */
  readonly distributed?: Volume["policy"];
  /** The keys of the volumes that are in an operation, which alone changes their current copies. */
  readonly busy: ReadonlySet<string>;
  /** The keys of the volumes in an automatic verification, which concerns only their scratch copies. */
  readonly verified: ReadonlySet<string>;
}

/** @returns the volumes, ordered by key, including those that hold nothing any more */
export function reconcileVolumes(view: StoreView, input: VolumeInput): readonly Volume[] {
  return new Reconciliation(view, input).run();
}

interface Draft extends VolumeFacts {
  readonly key: string;
}

class Reconciliation {
  readonly #view: StoreView;
  readonly #input: VolumeInput;
  readonly #volumes = new Map<string, Draft>();
  readonly #ofSlot = new Map<string, Draft>();
  /** The volume whose copy has the name on each node, or had it until now. */
  readonly #ofNode = new Map<string, Draft>();
  readonly #claims: ReadonlyMap<string, Claim>;
  readonly #claimsOnNode = new Multimap<Claim>();
  readonly #arrivals = new Multimap<Omit<Arrival, "claims">>();
  readonly #removed = new Multimap<VolumeCopy>();

  constructor(view: StoreView, input: VolumeInput) {
    this.#view = view;
    this.#input = input;
    this.#claims = claimsOn(view, input.name, input.reports);
    for (const claim of this.#claims.values()) this.#claimsOnNode.add(claim.report.node.id, claim);
    for (const stored of input.stored) {
      const { copies, ...facts } = inEpoch(stored, epochOf(view));
      const volume = { ...facts, copies: copies.map((copy) => ({ ...copy })) };
      this.#volumes.set(volume.key, volume);
      for (const slot of volume.slots)
        if (!this.#ofSlot.has(slot) || volume.copies.length > 0) this.#ofSlot.set(slot, volume);
    }
  }

  run(): readonly Volume[] {
    const { distributed, name, reports, services } = this.#input;
    const copies = [...this.#volumes.values()].flatMap((volume) => volume.copies);
    const { reportOfCopy, unknown } = matchReports(this.#view, copies, reports);
    for (const volume of this.#volumes.values()) this.#follow(volume, reportOfCopy);
    if (this.#volumes.size === 0 && services.some((one) => declaredPolicy(one, name) !== undefined))
      this.#create("");
    if (distributed && !this.#volumes.has(name)) this.#create("");
    const strays = new Set(unknown);
    for (const report of unknown.toSorted((a, b) => this.#rank(b) - this.#rank(a)))
      if (this.#adoptBySlots(report)) strays.delete(report);
    if (strays.size > 0) this.#adoptStrays([...strays]);
    for (const volume of this.#volumes.values()) this.#choose(volume);
    for (const claim of this.#claims.values()) this.#grant(claim);
    const slots = new Multimap<string>();
    for (const [slot, { key }] of this.#ofSlot) slots.add(key, slot);
    return [...this.#volumes.values()]
      .map((volume) => this.#finish({ ...volume, slots: slots.get(volume.key).sort() }))
      .map((one) => (distributed && one.key === name ? { ...one, policy: distributed } : one))
      .sort((a, b) => (a.key < b.key ? -1 : 1));
  }

  #follow(volume: Draft, reportOfCopy: ReadonlyMap<VolumeCopy, Report>): void {
    const { key, name } = volume;
    const { busy, verified } = this.#input;
    volume.copies = volume.copies.flatMap((before): VolumeCopy[] => {
      const isBusy = busy.has(key) || (before.role === "scratch" && verified.has(key));
      const report = reportOfCopy.get(before);
      if (report === undefined) return isBusy ? [before] : this.#unreported(volume, before);
      const copy = followReport(volume, before, report);
      if (copy.name === name) this.#ofNode.set(copy.nodeId, volume);
      if (isBusy || copy.renameTo !== undefined) return [copy];
      // These two renames are those of an operation that a restored state does not know.
      if (copy.role === "current" && copy.name !== name)
        return withCurrent([copy], undefined, report.node.updatedAtMs);
      const isRenamed = before.name !== name || before.restoredMs !== copy.restoredMs;
      if (copy.role === "kept" && copy.name === name && isRenamed)
        this.#arrivals.add(key, { copy, report });
      return [copy];
    });
  }

  #unreported(volume: Draft, copy: VolumeCopy): VolumeCopy[] {
    const node = this.#view.node(copy.nodeId);
    if (node?.description?.Volumes === undefined) return [copy];
    if (copy.name === volume.name && !this.#ofNode.has(node.id)) this.#ofNode.set(node.id, volume);
    const isWanted = volume.slots.some((slot) => userOfSlot(this.#view, slot) !== undefined);
    if (copy.role === "current" && isWanted && (copy.doubt ?? copy.renameTo) !== undefined)
      return [{ ...copy, doubt: "missing" }];
    this.#removed.add(volume.key, copy);
    return [];
  }

  /** The first copy gets the plain name as its key, and with it the backups of earlier releases. */
  #rank({ node, slot }: Report): number {
    const claims = this.#claimsOnNode.get(node.id);
    const hasPolicy = claims.some(
      ({ user }) => declaredPolicy(user.service, this.#input.name) !== undefined,
    );
    return 4 * Number(hasPolicy) + 2 * Number(claims.length > 0) + Number(slot.endsWith(".1"));
  }

  /** @returns false if neither a task nor a label says whose copy it is */
  #adoptBySlots(report: Report): boolean {
    const { name } = this.#input;
    const claimed =
      report.name === name ? this.#claimsOnNode.get(report.node.id).map(({ slot }) => slot) : [];
    const slots = [...claimed.sort(), ...(/^[\w.-]+\.\w+$/.test(report.slot) ? [report.slot] : [])];
    const [first] = slots;
    if (first === undefined) return false;
    // The tasks of a restored state may be outdated, so the label of a slot that has a record comes first.
    const isRecorded = this.#ofSlot.get(report.slot)?.slots.includes(report.slot) === true;
    const owner = [...(isRecorded ? [report.slot] : []), ...slots].find((slot) =>
      this.#isTied(slot),
    );
    const main = this.#volumes.get(name);
    const isVacant =
      main?.slots.length === 0 &&
      currentNode(this.#view, main) === undefined &&
      this.#arrivals.get(name).length === 0;
    const volume =
      this.#ofSlot.get(owner ?? "") ??
      this.#ofNode.get(report.node.id) ??
      (isVacant ? main : this.#create(first));
    if (owner === undefined || this.#arrivals.get(volume.key).length + volume.copies.length === 0)
      for (const slot of slots)
        if (!this.#ofSlot.has(slot) && (claimed.includes(slot) || !this.#claims.has(slot)))
          this.#ofSlot.set(slot, volume);
    this.#adopt(volume, report);
    return true;
  }

  /** Copies that were made by hand, or from an archive. They stand in for a volume that is missing. */
  #adoptStrays(reports: readonly Report[]): void {
    const view = this.#view;
    const volumesOf = (fits: (slot: string) => boolean): Draft[] => [
      ...new Set([...this.#ofSlot].filter(([slot]) => fits(slot)).map(([, volume]) => volume)),
    ];
    const missing = [...this.#volumes.values()]
      .filter(
        (one) => currentNode(view, one) === undefined && this.#arrivals.get(one.key).length === 0,
      )
      .sort((a, b) => Number(hasBackups(b)) - Number(hasBackups(a)));
    const ofSingles = volumesOf((slot) => {
      const user = userOfSlot(view, slot);
      return user?.slot === 1 && hasOneCopy(user.service);
    });
    const withBackups = [...this.#volumes.values()].filter(
      (one) => hasBackups(one) && one.slots.length === 0,
    );
    const [only] =
      [volumesOf(isNumbered), ofSingles, withBackups].find(({ length }) => length === 1) ?? [];
    for (const report of reports) {
      const at = missing.findIndex(
        (one) => currentCopy(one)?.hostname === nodeHostname(report.node),
      );
      const volume =
        this.#ofNode.get(report.node.id) ?? missing.splice(Math.max(0, at), 1)[0] ?? only;
      this.#adopt(volume ?? this.#create(report.node.id), report);
    }
  }

  #adopt(volume: Draft, report: Report): void {
    const { busy, distributed, isTakenOver, name } = this.#input;
    const copy = { ...copyOfReport(report), ...(isTakenOver && { lineage: "" }) };
    if (report.name !== name) {
      // A node can report a scratch copy after its operation has failed.
      const current = currentCopy(volume);
      const isSettled = current ? current.doubt === undefined : distributed !== undefined;
      if (isSettled && report.name === scratchName(name, copy.id)) copy.role = "scratch";
      volume.copies = [...volume.copies, copy];
      return;
    }
    // Only a new copy can become current, so this one stays new until the operation has ended.
    if (
      busy.has(volume.key) &&
      (report.restoredMs > 0 || currentNode(this.#view, volume) === undefined)
    )
      return;
    // Ids are unique within a record, so the clone of a disk has volumes of its own.
    const home = volume.copies.some(({ id }) => id === copy.id)
      ? this.#create(report.node.id)
      : volume;
    const isForTask = this.#claimsOnNode
      .get(report.node.id)
      .some(({ task }) => task.ranAtMs === undefined);
    if (isForTask && report.restoredMs === 0) copy.origin = { ...copy.origin, kind: "empty" };
    home.copies = [...home.copies, copy];
    this.#ofNode.set(report.node.id, home);
    this.#arrivals.add(home.key, { copy, report });
  }

  #choose(volume: Draft): void {
    const { key, name } = volume;
    const arrivals = this.#arrivals.get(key).map(({ copy, report }) => {
      const claims = this.#claimsOnNode
        .get(copy.nodeId)
        .filter(({ slot }) => this.#ofSlot.get(slot) === volume);
      return { copy, report, claims };
    });
    const removed = this.#removed.get(key);
    if (this.#input.busy.has(key) || arrivals.length + removed.length === 0) return;
    const chosen = chooseCurrent(this.#view, volume, { arrivals, removed });
    if (chosen === undefined && isContested(this.#view, volume, arrivals))
      volume.copies = withCurrent(volume.copies, undefined, arrivals[0]?.copy.origin.atMs ?? 0);
    const report = chosen && reportOf(this.#view.node(chosen.nodeId), name);
    if (chosen === undefined || report === undefined) return;
    const original = removed.find(({ role }) => role === "current");
    const arrival = arrivals.find(({ copy }) => copy === chosen);
    if (arrival === undefined && original !== undefined && report.slot !== "") {
      chosen.lineage = original.lineage;
      chosen.origin = { kind: "move", atMs: chosen.origin.atMs, from: original.hostname };
    }
    // Slots that shared a lost copy start empty each by itself, and perhaps on different nodes.
    if (report.restoredMs === 0 && !hasBackups(volume) && (arrival?.claims.length ?? 0) > 0)
      for (const slot of volume.slots)
        if (this.#claims.get(slot)?.report !== arrival?.report) this.#ofSlot.delete(slot);
    const atMs = report.restoredMs || report.node.updatedAtMs;
    for (const other of arrivals)
      if (
        other.report.restoredMs < report.restoredMs &&
        this.#claimsOnNode.get(other.copy.nodeId).length === other.claims.length
      )
        other.copy.replacedAtMs = atMs;
    volume.copies = withCurrent(volume.copies, chosen, atMs);
  }

  /** A slot without a volume gets the one that its task has mounted. */
  #grant({ report, slot, usedMs }: Claim): void {
    const view = this.#view;
    const [own, volume] = [this.#ofSlot.get(slot), this.#ofNode.get(report.node.id)];
    const copy = volume?.copies.find(
      ({ name, nodeId }) => name === report.name && nodeId === report.node.id,
    );
    if (volume === undefined || copy === undefined) return;
    // A task that ended before an operation brought this copy to its node has mounted another copy.
    if (copy.origin.operationId !== undefined && usedMs < copy.origin.atMs) return;
    const isChoice = isSpare(volume, copy) && !this.#input.busy.has(volume.key);
    if (
      isChoice &&
      usedMs === Infinity &&
      (own ?? volume) === volume &&
      currentCopy(volume) === undefined
    ) {
      volume.copies = withCurrent(volume.copies, copy, report.node.updatedAtMs);
      this.#ofSlot.set(slot, volume);
    }
    const held = this.#ofSlot.get(slot);
    if (held !== undefined && isNumbered(slot) && this.#isTied(slot) && hasContent(view, held))
      return;
    if (isChoice && volume.copies.includes(copy)) {
      const split = this.#create(slot);
      split.copies = [{ ...copy, role: "current" }];
      volume.copies = volume.copies.filter((one) => one !== copy);
      this.#ofNode.set(copy.nodeId, split);
      this.#ofSlot.set(slot, split);
    } else if (copy.role === "current" || (isNumbered(slot) && !isSpare(volume, copy)))
      this.#ofSlot.set(slot, volume);
  }

  /** Whether the slot has a volume, and does not leave it behind when its task goes to another node. */
  #isTied(slot: string): boolean {
    const volume = this.#ofSlot.get(slot);
    const stays = volumesStay(userOfSlot(this.#view, slot)?.service.frame.Labels);
    return (
      volume !== undefined && (stays || hasBackups(volume) || this.#input.busy.has(volume.key))
    );
  }

  #create(suffix: string): Draft {
    const { name } = this.#input;
    let key = this.#volumes.has(name) ? `${name}@${suffix}` : name;
    for (let count = 2; this.#volumes.has(key); count++) key = `${name}@${suffix}-${count}`;
    const volume = { ...emptyVolume(this.#view, key) };
    this.#volumes.set(key, volume);
    return volume;
  }

  #finish(volume: Volume): Volume {
    const view = this.#view;
    const { services } = this.#input;
    const current = currentCopy(volume);
    const report = current && reportOf(currentNode(view, volume), current.name);
    const options = (report && optionsOf(report)) ?? volume.options;
    // The slot of a global service cannot follow its volume to another node, so it leaves it to those that can.
    const here = volume.slots.filter(
      (slot) => isNumbered(slot) || parseSlot(slot).slot === current?.nodeId,
    );
    const all = here.length > 0 && current !== undefined ? here : volume.slots;
    const dropped = new Set(
      all.filter((slot) => userOfSlot(view, slot) === undefined).slice(FORMER_SLOTS_MAX),
    );
    const slots = all.filter((slot) => !dropped.has(slot));
    return this.#clearName(withPolicy(view, { ...volume, options, slots }, services));
  }

  /** Tasks that may go to any node must not find an outdated copy under the name. */
  #clearName(volume: Volume): Volume {
    const view = this.#view;
    const { busy, name, services } = this.#input;
    const current = currentCopy(volume);
    if (current?.doubt !== undefined || busy.has(volume.key)) return volume;
    const isInPlace = current?.name === name && reportOf(currentNode(view, volume), name);
    // A revert cannot give the name back to a copy that needs options of its driver.
    const isLost = isLostMember(view, volume) && Object.keys(volume.options.driver).length === 0;
    if (!isLost && (!isInPlace || services.every(hasOneCopy))) return volume;
    const copies = volume.copies.map((copy) =>
      copy.name === name &&
      copy.role === "kept" &&
      (isLost || copy.replacedAtMs !== undefined) &&
      !isProvisional(copy.id)
        ? { renameTo: keptName(name, copy.id), ...copy }
        : copy,
    );
    return { ...volume, copies };
  }
}
