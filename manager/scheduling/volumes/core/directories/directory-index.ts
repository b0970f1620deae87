/**
 * Says on which host each slot has its directories. The records remember it, and the tasks that have started since
 * correct them. Readers therefore see a task's host at once, also in a dry run and for stacks of earlier releases.
 */
import { compareText } from "../../../../../shared/core/compare-text.js";
import type { ServiceId } from "../../../../../shared/model/ids.js";
import { isUnreported, type Node, nodeHostname } from "../../../../../shared/model/node.js";
import { isOneOff } from "../../../../../shared/model/one-off.js";
import type { Revision } from "../../../../../shared/model/revision.js";
import type { Service } from "../../../../../shared/model/service.js";
import { isPlaced, type Task } from "../../../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../../../shared/model/task-state.js";
import {
  hostDirectories,
  type HostDirectory,
  isLinkedToDisk,
  isOnNetwork,
  pathsOverlap,
} from "../../../../../shared/model/volumes/host-directories.js";
import type { DirectoriesFacts, UsedDirectory } from "../../../../../shared/records/directories.js";
import type { StoreEvent } from "../../../../store/core/change.js";
import type { StateIndex } from "../../../../store/core/state-index.js";
import type { StoreView } from "../../../../store/core/view.js";
import { listRecords } from "../../../../store/records/core/read-records.js";
import { parseSlot, type VolumeUser } from "../model/mounts.js";
import {
  mountedDirectories,
  type SlotDirectory,
  slotOfDirectories,
} from "./mounted-directories.js";
import { epochOf, withConflicts, withReports } from "./reported-directories.js";

/** A path may contain the number of a release, and the record must not grow with each. */
const PATHS_OF_SLOT_MAX = 100;

/** The kinds of records that say where directories are, or whose they are. */
const RELEVANT_RECORDS: readonly string[] = ["deployment", "directories", "one-off", "release"];

/** `prepared`: the container exists, so the host has the directories, and may have started it without a report. */
type Progress = "none" | "prepared" | "started";

/** What a task shows about the directories of its slot. */
interface TaskUse {
  readonly slot: string;
  readonly node: Node;
  readonly atMs: number;
  readonly epoch: number;
  readonly mounted: readonly HostDirectory[];
  /**
   * A task that has ended, was stopped, or only borrows the slot can only add paths to what is known.
   * The last task of a job may be older than a relocation.
   */
  readonly overrules: boolean;
}

export class DirectoryIndex implements StateIndex {
  readonly #view: StoreView;
  /** The services of which a revision mounts, or has mounted, a directory. */
  readonly #serviceIds = new Set<ServiceId>();
  #stored: ReadonlyMap<string, DirectoriesFacts> | undefined;
  #relocated: ReadonlySet<string> | undefined;
  #conflicting: ReadonlySet<string> | undefined;
  #writtenPaths: readonly string[] | undefined;
  #used: readonly SlotDirectory[] | undefined;

  constructor(view: StoreView) {
    this.#view = view;
    for (const { id } of view.services())
      if (view.revisions(id).some(({ template }) => hostDirectories(template).length > 0))
        this.#serviceIds.add(id);
  }

  changed(event: StoreEvent): void {
    if (event.type === "revision") this.#revisionChanged(event.before, event.after);
    if (event.type === "record" && (event.after ?? event.before)?.kind === "directories") {
      this.#stored = undefined;
      this.#relocated = undefined;
      this.#conflicting = undefined;
    }
    if (!this.isAffectedBy(event)) return;
    this.#used = undefined;
    if (event.type !== "task" && event.type !== "node") this.#writtenPaths = undefined;
  }

  /** Whether the event may change where a slot has its directories. */
  isAffectedBy(event: StoreEvent): boolean {
    if (event.type === "record")
      return RELEVANT_RECORDS.includes((event.after ?? event.before)?.kind ?? "");
    if (event.type === "node" && epochOf(this.#view) > 0)
      return (
        event.before?.description !== event.after?.description ||
        isUnreported(event.before) !== isUnreported(event.after)
      );
    if (this.#serviceIds.size === 0) return false;
    if (event.type === "node") return event.before?.description !== event.after?.description;
    if (event.type !== "task") return event.type === "service" || event.type === "revision";
    const { after, before } = event;
    const task = after ?? before;
    if (task === undefined || !this.#serviceIds.has(task.serviceId)) return false;
    return progressOf(before) !== progressOf(after) || before?.desired !== after?.desired;
  }

  get hasServices(): boolean {
    return this.#serviceIds.size > 0;
  }

  /** The services that may have directories, ordered by id. */
  services(): Service[] {
    return [...this.#serviceIds]
      .sort()
      .map((id) => this.#view.service(id))
      .filter((service) => service !== undefined);
  }

  /** The records, by the names of their slots. */
  get stored(): ReadonlyMap<string, DirectoriesFacts> {
    this.#stored ??= new Map(
      listRecords(this.#view, "directories").map(({ facts, key }) => [key, facts]),
    );
    return this.#stored;
  }

  /** Whether a slot of the service with this name has yet to start on the node that a user has chosen. */
  isRelocated(name: string): boolean {
    this.#relocated ??= this.#ownersWith("chosenNodeId");
    return this.#relocated.has(name);
  }

  /** Whether a user must choose between the files of two hosts for a slot of the service with this name. */
  hasConflict(name: string): boolean {
    this.#conflicting ??= this.#ownersWith("conflictingNodeId");
    return this.#conflicting.has(name);
  }

  /** The slot's directories that hold data: it writes to them, or reads what another service writes. */
  dataDirectories(user: VolumeUser, revision: number): readonly HostDirectory[] {
    return mountedDirectories(this.#view, user, revision).filter(
      ({ isWritten, path }) =>
        isWritten || this.#written().some((written) => pathsOverlap(written, path)),
    );
  }

  /** The directories of all slots, ordered by slot. */
  get used(): readonly SlotDirectory[] {
    this.#used ??= [...this.records("prepared")]
      .sort(([a], [b]) => compareText(a, b))
      .flatMap(([slot, { directories }]) => directories.map((used) => ({ ...used, slot })));
    return this.#used;
  }

  /**
   * The records as the tasks correct them, and after a restore of the state the hosts.
   * @param needed how far a task must have come to count
   */
  records(needed: "prepared" | "started"): ReadonlyMap<string, DirectoriesFacts> {
    const records = new Map(this.stored);
    for (const service of this.services()) {
      const decided = new Set<string>();
      for (const use of this.#usesByTasks(service, needed)) {
        const { node, slot } = use;
        const facts = records.get(slot);
        if ((facts?.chosenNodeId ?? node.id) !== node.id) continue;
        const corrected = withUse(facts, decided.has(slot) ? { ...use, overrules: false } : use);
        decided.add(slot);
        if (corrected !== undefined) records.set(slot, corrected);
      }
    }
    return withConflicts(this.#view, withReports(this.#view, records));
  }

  /** The most recent task comes first. */
  #usesByTasks(service: Service, needed: "prepared" | "started"): TaskUse[] {
    const view = this.#view;
    const tasks = view
      .tasksOfService(service.id)
      .filter((task) => [needed, "started"].includes(progressOf(task)))
      .sort(mostRecentFirst);
    const uses: TaskUse[] = [];
    for (const task of tasks) {
      const node = task.nodeId && view.node(task.nodeId);
      if (node === undefined) continue;
      const user = { service, slot: task.slot };
      uses.push({
        slot: slotOfDirectories(view, user),
        node,
        atMs: task.createdAtMs,
        epoch: epochOf(view),
        mounted: this.dataDirectories(user, task.revision),
        overrules:
          shouldRun(task.desired) && !isTerminal(task.status.state) && !isOneOff(service.frame),
      });
    }
    return uses;
  }

  #ownersWith(fact: keyof DirectoriesFacts): ReadonlySet<string> {
    const records = [...this.stored].filter(([, facts]) => facts[fact] !== undefined);
    return new Set(records.map(([slot]) => parseSlot(slot).owner));
  }

  #revisionChanged(before: Revision | undefined, after: Revision | undefined): void {
    if (after !== undefined && hostDirectories(after.template).length > 0)
      this.#serviceIds.add(after.serviceId);
    if (before === undefined || this.#view.revisions(before.serviceId).length > 0) return;
    if (this.#serviceIds.delete(before.serviceId)) this.#used = undefined;
  }

  #written(): readonly string[] {
    if (this.#writtenPaths !== undefined) return this.#writtenPaths;
    const mounted = this.services().flatMap((service) =>
      mountedDirectories(this.#view, { service, slot: 1 }, service.revision),
    );
    const recorded = [...this.stored.values()].flatMap(({ directories }) => directories);
    const written = [...mounted, ...recorded].filter(({ isWritten }) => isWritten);
    this.#writtenPaths = [...new Set(written.map(({ path }) => path))];
    return this.#writtenPaths;
  }
}

export function progressOf(task: Task | undefined): Progress {
  if (task === undefined || !isPlaced(task)) return "none";
  const { container, state } = task.status;
  if (task.ranAtMs !== undefined || ["starting", "running", "complete"].includes(state))
    return "started";
  if (state === "failed" && container?.exitCode !== undefined) return "started";
  return state === "ready" && shouldRun(task.desired) ? "prepared" : "none";
}

/** The tasks that should run come first, and among them those that have started. */
function mostRecentFirst(a: Task, b: Task): number {
  if (shouldRun(a.desired) !== shouldRun(b.desired)) return shouldRun(a.desired) ? -1 : 1;
  if (progressOf(a) !== progressOf(b)) return progressOf(a) === "started" ? -1 : 1;
  return b.version - a.version || compareText(a.id, b.id);
}

/** @returns undefined if the task adds nothing to the record */
function withUse(facts: DirectoriesFacts | undefined, use: TaskUse): DirectoriesFacts | undefined {
  const { atMs, epoch, node, overrules } = use;
  const { asOfMs = 0, directories: known = [] } = facts ?? {};
  const mounted = use.mounted.filter(
    ({ path }) => overrules || known.every((used) => used.path !== path),
  );
  if (mounted.length === 0) return undefined;
  const isNewOnNode = mounted.some(({ path }) =>
    known.every((used) => used.path !== path || used.nodeId !== node.id),
  );
  const time = isNewOnNode && { asOfMs: Math.max(asOfMs, atMs) };
  const first = facts === undefined && epoch > 0 && { startedInEpoch: epoch };
  return { ...facts, directories: withDirectories(known, mounted, node), ...time, ...first };
}

function withDirectories(
  known: readonly UsedDirectory[],
  mounted: readonly HostDirectory[],
  node: Node,
): UsedDirectory[] {
  const used = mounted.map(({ isWritten, path }): UsedDirectory => {
    const before = known.find((other) => other.path === path);
    const wasOnNetwork = before?.isOnNetwork === true && !isLinkedToDisk(node.description, path);
    return {
      path,
      nodeId: node.id,
      hostname: nodeHostname(node),
      isWritten: isWritten || before?.isWritten === true,
      isOnNetwork: isOnNetwork(node.description, path) || wasOnNetwork,
    };
  });
  const isKnown = ({ path }: UsedDirectory): boolean => known.some((other) => other.path === path);
  const updated = known.map((before) => used.find(({ path }) => path === before.path) ?? before);
  const added = used.filter((directory) => !isKnown(directory));
  return [...added, ...updated].slice(0, Math.max(PATHS_OF_SLOT_MAX, used.length));
}
