/** The host whose directories a slot needs, and which of them are on network file systems. */
import { matchesNode, parseConstraints } from "../../../../../shared/model/constraint.js";
import type { NodeId } from "../../../../../shared/model/ids.js";
import { isDown, type Node, nodeHostname } from "../../../../../shared/model/node.js";
import { DIRECTORIES } from "../../../../../shared/model/settings/table/volumes.js";
import { isHeldBack, isPlaced, type Task } from "../../../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../../../shared/model/task-state.js";
import {
  containsPath,
  isOnNetwork,
  pathsOverlap,
} from "../../../../../shared/model/volumes/host-directories.js";
import type { StoreView } from "../../../../store/core/view.js";
import { parseSlot, type VolumeUser } from "../model/mounts.js";
import { DirectoryIndex, progressOf } from "./directory-index.js";
import { replicasSpread, type SlotDirectory, slotOfDirectories } from "./mounted-directories.js";

export class DirectoryPlacement {
  /** The slot's directories with data that each host has on its own disk. */
  readonly paths: readonly string[];
  readonly #view: StoreView;
  readonly #index: DirectoryIndex;
  readonly #user: VolumeUser;
  readonly #revision: number;
  readonly #slot: string;
  readonly #allPaths: readonly string[];

  constructor(view: StoreView, user: VolumeUser, revision: number) {
    this.#view = view;
    this.#index = view.index(DirectoryIndex);
    this.#user = user;
    this.#revision = revision;
    this.#slot = slotOfDirectories(view, user);
    this.#allPaths = this.#index.dataDirectories(user, revision).map(({ path }) => path);
    this.paths = this.#allPaths.filter((path) => !this.#isOnNetwork(path));
  }

  onNetwork(): readonly string[] {
    return this.#allPaths.filter((path) => !this.paths.includes(path));
  }

  /**
   * Where the slot's directories are: where it has used them, or else where another slot has. They are on
   * several hosts if the service has gained a directory that another service has elsewhere.
   */
  locate(): readonly SlotDirectory[] {
    if (this.paths.length === 0) return [];
    const own = this.#index.used.filter((used) => used.slot === this.#slot && !used.isOnNetwork);
    const found = new Set(this.paths.flatMap((path) => closestTo(path, own)));
    if (found.size > 0 && this.#spreads()) return [...found];
    for (const path of this.paths.filter((path) => closestTo(path, own).length === 0)) {
      const others = this.#ofOthers(path).filter((used) => !used.isOnNetwork);
      const nodeIds = [...found].map(({ nodeId }) => nodeId);
      const other = others.find(({ nodeId }) => nodeIds.includes(nodeId)) ?? others[0];
      if (other !== undefined) found.add(other);
    }
    if (found.size > 0) return [...found];
    const first = this.#onNamedHost();
    if (first.length > 0) return first;
    // The path has changed, and the user may have renamed the directory on its host.
    return own.filter(({ nodeId }) => this.#accepts(this.#nodeOf(nodeId))).slice(0, 1);
  }

  /** A directory that no slot has used yet, and that another task is about to find a host for. */
  awaitedPath(): string | undefined {
    const view = this.#view;
    for (const service of this.paths.length === 0 ? [] : this.#index.services()) {
      if (service.id === this.#user.service.id && this.#spreads()) continue;
      for (const task of view.tasksOfService(service.id)) {
        const user = { service, slot: task.slot };
        if (!isPendingOrPreparing(view, task) || slotOfDirectories(view, user) === this.#slot)
          continue;
        const others = this.#index.dataDirectories(user, task.revision);
        const path = this.paths.find((path) =>
          others.some((other) => pathsOverlap(other.path, path)),
        );
        if (path !== undefined) return path;
      }
    }
    return undefined;
  }

  /** The directories on the host that the service names for its first start. */
  #onNamedHost(): SlotDirectory[] {
    const { host } = DIRECTORIES.read(this.#user.service.frame.Labels);
    if (host === undefined || this.#spreads()) return [];
    const node = this.#view
      .nodes()
      .find((candidate) => nodeHostname(candidate) === host && this.#accepts(candidate));
    if (node === undefined) return [];
    const place = { slot: this.#slot, nodeId: node.id, hostname: host };
    return this.paths.map((path) => ({ ...place, path, isWritten: true, isOnNetwork: false }));
  }

  /** The hosts that have used the path decide. For a new path, one host with a network file system is enough. */
  #isOnNetwork(path: string): boolean {
    const { owner } = parseSlot(this.#slot);
    const around = this.#index.used.filter((used) => containsPath(used.path, path));
    const own = around.filter((used) => used.path === path && parseSlot(used.slot).owner === owner);
    const mounting = this.#view
      .nodes()
      .filter((node) => isOnNetwork(node.description, path) && this.#accepts(node));
    // A directory says nothing about a file system that is mounted within it.
    const isOfSameMount = (used: SlotDirectory): boolean =>
      mounting.length === 0 || mounting.some((node) => isOnNetwork(node.description, used.path));
    const known =
      own.length > 0 ? own : around.filter((used) => this.#mayJoin(used) && isOfSameMount(used));
    if (known.length === 0) return mounting.length > 0;
    return known.every((used) => used.isOnNetwork || mounting.some(({ id }) => id === used.nodeId));
  }

  /** The uses of the path by other slots, with the likeliest first. */
  #ofOthers(path: string): SlotDirectory[] {
    const taken = this.#spreads() ? this.#nodesOfOtherReplicas() : [];
    return this.#index.used
      .filter((used) => used.slot !== this.#slot && pathsOverlap(used.path, path))
      .filter((used) => this.#mayJoin(used) && !taken.includes(used.nodeId))
      .sort((a, b) => this.#likeliestFirst(a, b));
  }

  /** The service's own slots come first, then the slots that write, and then those whose service still exists. */
  #likeliestFirst(a: SlotDirectory, b: SlotDirectory): number {
    const ownerOf = ({ slot }: SlotDirectory): string => parseSlot(slot).owner;
    const isOwn = (used: SlotDirectory): boolean => ownerOf(used) === parseSlot(this.#slot).owner;
    const exists = (used: SlotDirectory): boolean =>
      this.#view.serviceByName(ownerOf(used)) !== undefined;
    if (isOwn(a) !== isOwn(b)) return isOwn(a) ? -1 : 1;
    if (isOwn(a)) return 0;
    if (a.isWritten !== b.isWritten) return a.isWritten ? -1 : 1;
    if (exists(a) !== exists(b)) return exists(a) ? -1 : 1;
    return 0;
  }

  /** A constraint says that another directory is meant. What a removed service left on a removed node is history. */
  #mayJoin({ nodeId, slot }: SlotDirectory): boolean {
    const node = this.#nodeOf(nodeId);
    if (node !== undefined) return this.#accepts(node);
    return this.#view.serviceByName(parseSlot(slot).owner) !== undefined;
  }

  #nodesOfOtherReplicas(): (string | undefined)[] {
    const { service, slot } = this.#user;
    const { owner } = parseSlot(this.#slot);
    const recorded = this.#index.used.filter(
      (used) => used.slot !== this.#slot && parseSlot(used.slot).owner === owner,
    );
    const tasks = this.#view
      .tasksOfService(service.id)
      .filter((task) => task.slot !== slot && shouldRun(task.desired));
    return [...recorded, ...tasks].map(({ nodeId }) => nodeId);
  }

  #spreads(): boolean {
    return replicasSpread(this.#view, this.#user.service, this.#revision);
  }

  #accepts(node: Node | undefined): boolean {
    const { Placement } =
      this.#view.revision(this.#user.service.id, this.#revision)?.template ?? {};
    return node !== undefined && matchesNode(parseConstraints(Placement?.Constraints ?? []), node);
  }

  #nodeOf(id: string): Node | undefined {
    return this.#view.node(id as NodeId);
  }
}

/** The use of this very path, or else the uses of paths around it or within it. */
function closestTo(path: string, all: readonly SlotDirectory[]): readonly SlotDirectory[] {
  const same = all.filter((used) => used.path === path);
  return same.length > 0 ? same : all.filter((used) => pathsOverlap(used.path, path));
}

/**
 * Others do not follow a task before it has its container, because its host may lack the directory.
 * A task without a node that has an error has found no node, or no address.
 */
function isPendingOrPreparing(view: StoreView, task: Task): boolean {
  if (isTerminal(task.status.state) || !shouldRun(task.desired)) return false;
  if (!isPlaced(task)) return !isHeldBack(task) && task.status.error === undefined;
  const node = task.nodeId && view.node(task.nodeId);
  return node !== undefined && !isDown(node) && progressOf(task) === "none";
}
