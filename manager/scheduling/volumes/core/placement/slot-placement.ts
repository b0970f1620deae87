/** Where the records of its volumes let a slot start. */
import { onlyOne } from "../../../../../shared/core/choose.js";
import {
  type Constraint,
  matchesNode,
  parseConstraints,
} from "../../../../../shared/model/constraint.js";
import type { NodeId } from "../../../../../shared/model/ids.js";
import {
  isDown,
  isUnconfirmed,
  type Node,
  nodeAvailability,
  nodeHostname,
} from "../../../../../shared/model/node.js";
import { shouldRun } from "../../../../../shared/model/task-state.js";
import { hasOneCopy, volumesStay } from "../../../../../shared/model/volumes/local-volumes.js";
import type { Volume } from "../../../../../shared/records/volume.js";
import type { StoreView } from "../../../../store/core/view.js";
import { awaitedNodes, mayBeOutdated } from "../lookup/awaited-nodes.js";
import { blockingOperationOf, sameNameVolumes } from "../lookup/read-volumes.js";
import type { NamedCopy, SameNameVolumes } from "../lookup/same-name-volumes.js";
import { namesOfSlot } from "../lookup/volume-users.js";
import { isNumbered, slotName, userOfSlot, type VolumeUser } from "../model/mounts.js";
import { reportOf } from "../model/reports.js";
import {
  currentCopy,
  currentNode,
  hasBackups,
  hasContent,
  isSpare,
  mayHaveBackups,
} from "../model/volume-state.js";
import { canBeFilled } from "./members.js";
import {
  describeAbsent,
  describeAwaited,
  describeCopies,
  describeOutdated,
  describeSplitGroup,
  describeUndecided,
} from "./volume-waits.js";

export interface VolumePlace {
  /** Absent if the slot's tasks may start on any node. With `wait`, only a task that has started stays there. */
  readonly nodeId?: NodeId;
  /**
   * `user`: to choose among copies, or to restore one. `peer`: a service with the same volume is about
   * to be placed. `backup`: for an operation on a volume.
   */
  readonly wait?: { readonly for: "user" | "peer" | "backup"; readonly reason: string };
}

export const ANYWHERE: VolumePlace = {};

export class SlotPlacement {
  readonly #view: StoreView;
  readonly #user: VolumeUser;
  readonly #revision: number;
  readonly #stays: boolean;
  #constraints: readonly Constraint[] | undefined;

  constructor(view: StoreView, user: VolumeUser, revision: number) {
    this.#view = view;
    this.#user = user;
    this.#revision = revision;
    this.#stays = volumesStay(user.service.frame.Labels);
  }

  /** `ANYWHERE` if all of its volumes are yet to be created. */
  decide(): VolumePlace {
    const view = this.#view;
    const { slot } = this.#user;
    const all = namesOfSlot(view, this.#user, this.#revision).map((name) =>
      sameNameVolumes(view, name),
    );
    if (typeof slot !== "number") return this.#checked({ nodeId: slot }, all);
    const own = all
      .map((sameName) => this.#ownOf(sameName))
      .filter((volume) => volume !== undefined);
    const free = all.filter((sameName) => this.#ownOf(sameName) === undefined);
    const places =
      own.length > 0
        ? own.map((volume) => this.placeOf(volume))
        : free.map((sameName) => this.#choose(sameName));
    const waiting = places.find(({ wait }) => wait !== undefined);
    if (waiting !== undefined) return waiting;
    if (own.length > 1 && new Set(places.map(({ nodeId }) => nodeId)).size > 1)
      return waitFor("user", describeSplitGroup(view, own));
    return this.#checked(places.find((place) => place !== ANYWHERE) ?? ANYWHERE, free);
  }

  /** Adds the wait for the nodes of a restored state, unless the task would mount only copies that were chosen since. */
  awaitingNodes(place: VolumePlace, names: readonly string[]): VolumePlace {
    const view = this.#view;
    const [awaited] = awaitedNodes(view);
    if (awaited === undefined || place.wait !== undefined) return place;
    for (const name of names) {
      const { all, byNode } = sameNameVolumes(view, name);
      const matters = all.some(
        (volume) => volume.standby !== undefined || mayHaveBackups(view, volume),
      );
      if (!this.#stays && !matters) continue;
      const { copy, volume } = (place.nodeId && byNode.get(place.nodeId)) ?? {};
      if (volume !== undefined && copy?.role === "current" && !mayBeOutdated(view, volume))
        continue;
      const reason = describeAwaited(view, name, volume);
      return { ...place, ...waitFor(isDown(awaited) ? "user" : "backup", reason) };
    }
    return place;
  }

  #ownOf({ bySlot }: SameNameVolumes): Volume | undefined {
    const volume = bySlot.get(slotName(this.#user));
    if (volume === undefined || !this.#binds(volume)) return undefined;
    const isBusy = blockingOperationOf(this.#view, volume.key) !== undefined;
    return !isBusy && canBeFilled(this.#view, volume, this.#user) ? undefined : volume;
  }

  /** Backups and a standby show that the content matters, whatever the service's label says. */
  #binds(volume: Volume): boolean {
    const stays =
      this.#stays ||
      volume.standby !== undefined ||
      mayHaveBackups(this.#view, volume) ||
      blockingOperationOf(this.#view, volume.key) !== undefined;
    return stays && hasContent(this.#view, volume);
  }

  /** The node with the volume's current copy, or why a task cannot start on that copy. */
  placeOf(volume: Volume): VolumePlace {
    const view = this.#view;
    const { name } = volume;
    const copy = currentCopy(volume);
    const node = currentNode(view, volume);
    if (copy !== undefined && node !== undefined) {
      const isThere =
        copy.name === name &&
        (node.description?.Volumes === undefined || reportOf(node, name) !== undefined);
      return isThere
        ? { nodeId: node.id }
        : waitFor("backup", `volume "${name}" is being put in place on ${copy.hostname}`);
    }
    const named = volume.copies.filter(
      (copy) => copy.name === name && view.node(copy.nodeId) !== undefined,
    );
    if (copy !== undefined || named.length < 2)
      return waitFor("user", describeAbsent(view, volume));
    // A user can choose among spares with a constraint.
    const only = onlyOne(named.filter(({ nodeId }) => this.#accepts(view.node(nodeId))));
    return only !== undefined && isSpare(volume, only)
      ? { nodeId: only.nodeId }
      : waitFor("user", describeCopies(view, name, named));
  }

  /** A slot without a volume of this name takes one that exists, unless another slot of its service has it. */
  #choose(sameName: SameNameVolumes): VolumePlace {
    const view = this.#view;
    const { service } = this.#user;
    const fits = (volume: Volume): boolean => {
      const node = currentNode(view, volume);
      return this.#binds(volume) && (node === undefined || this.#accepts(node));
    };
    const isReady = (volume: Volume): boolean =>
      isAvailable(currentNode(view, volume)) && fits(volume);
    let volumes = sameName.foreignTo(service);
    if (hasOneCopy(service)) {
      const fitting = volumes.filter(fits);
      volumes = this.#likeliest(fitting);
      const copies = volumes.map(currentCopy).filter((copy) => copy !== undefined);
      if (
        copies.length > 1 &&
        volumes.every((volume) => this.#usersOf(volume).every((user) => hasOneCopy(user.service)))
      )
        return waitFor("user", describeCopies(view, volumes[0]?.name ?? "", copies));
    }
    const chosen = volumes.find(isReady) ?? volumes.find(fits);
    if (chosen !== undefined) return this.placeOf(chosen);
    const spare = sameName.spares.find(({ copy }) => {
      const node = view.node(copy.nodeId);
      return this.#stays && reportOf(node, copy.name)?.slot === "" && this.#accepts(node);
    });
    return spare === undefined ? ANYWHERE : { nodeId: spare.copy.nodeId };
  }

  /** A single replica most likely means a volume that another single replica uses, or else one with backups. */
  #likeliest(volumes: readonly Volume[]): readonly Volume[] {
    const ofSingleReplicas = volumes.filter((volume) => this.#hasSingleUser(volume));
    if (ofSingleReplicas.length > 0) return ofSingleReplicas;
    const withBackups = volumes.filter(hasBackups);
    return withBackups.length > 0 ? withBackups : volumes;
  }

  /** The place, unless a task there would find one of these volumes outdated, or empty although it has content. */
  #checked(place: VolumePlace, all: readonly SameNameVolumes[]): VolumePlace {
    const node = place.nodeId && this.#view.node(place.nodeId);
    if (
      node !== undefined &&
      node.description?.Volumes === undefined &&
      all.every(({ lost }) => lost.length === 0)
    )
      return place;
    return (
      all.map((sameName) => this.#waitOnNode(sameName, node)).find((wait) => wait !== undefined) ??
      place
    );
  }

  #waitOnNode(sameName: SameNameVolumes, node: Node | undefined): VolumePlace | undefined {
    const view = this.#view;
    const undecided = this.#undecidedSpare(sameName, node);
    if (undecided !== undefined) return waitFor("user", describeUndecided(undecided.copy));
    const present = node && sameName.byNode.get(node.id);
    if (
      present !== undefined &&
      (present.copy.role === "current" || isSpare(present.volume, present.copy))
    )
      return undefined;
    // A task that created the volume there would take the name from the copy.
    const [, arriving] =
      [...sameName.arriving].find(([id]) =>
        node ? id === node.id : isAvailable(view.node(id)) && this.#matches(view.node(id)),
      ) ?? [];
    if (arriving !== undefined) return this.placeOf(arriving);
    const outdated =
      node === undefined
        ? sameName.outdated.find(({ copy }) => this.#matches(view.node(copy.nodeId)))
        : present;
    const wanted = this.#ownOf(sameName) ?? this.#wanted(sameName);
    if (wanted !== undefined) return waitFor("user", describeAbsent(view, wanted, node));
    return outdated && waitFor("user", describeOutdated(outdated.copy));
  }

  /**
   * A copy without a slot that the task could mount, and that may replace the lost volume of another replica.
   * The task would make it its own, although only a user knows whose data it is.
   */
  #undecidedSpare(sameName: SameNameVolumes, target: Node | undefined): NamedCopy | undefined {
    const view = this.#view;
    const { service, slot } = this.#user;
    if (typeof slot !== "number") return undefined;
    return sameName.spares.find(({ copy, volume }) => {
      if (currentNode(view, volume) !== undefined || !this.#binds(volume)) return false;
      const node = view.node(copy.nodeId);
      const couldMount = target === undefined ? this.#matches(node) : target.id === copy.nodeId;
      const isOfReplica = !sameName.foreignTo(service).includes(volume);
      return couldMount && isOfReplica && reportOf(node, copy.name)?.slot === "";
    });
  }

  /** A volume that the slot has never used, but that is probably meant. */
  #wanted(sameName: SameNameVolumes): Volume | undefined {
    const { service, slot } = this.#user;
    if (typeof slot !== "number") return this.#lostFor(slot, sameName);
    const foreign = sameName.foreignTo(service);
    const lost = sameName.lost.find((volume) => foreign.includes(volume));
    if (lost !== undefined || (slot !== 1 && !hasOneCopy(service))) return lost;
    return foreign.find((volume) => {
      if (!this.#binds(volume)) return false;
      const isOfFormerService = volume.slots.some(isNumbered) && this.#usersOf(volume).length === 0;
      if (isOfFormerService) return hasBackups(volume) || foreign.length === 1;
      const isShared =
        this.#hasSingleUser(volume) && this.#matches(currentNode(this.#view, volume));
      return hasOneCopy(service) && (hasBackups(volume) || isShared);
    });
  }

  /**
   * In a global service, a lost volume is meant for the node that has its host's name now. Without one it is
   * meant for any node, unless the service has survived the loss.
   */
  #lostFor(nodeId: NodeId, { all, lost }: SameNameVolumes): Volume | undefined {
    if (lost.length === 0) return undefined;
    const nodes = this.#view.nodes();
    const replaces = (node: Node | undefined, volume: Volume): boolean => {
      const copy = currentCopy(volume);
      return node !== undefined && nodeHostname(node) === copy?.hostname && node.id !== copy.nodeId;
    };
    const own = this.#view.node(nodeId);
    const hasSurvived = all.some((volume) => this.#isIntactSince(volume, own?.createdAtMs ?? 0));
    // Hosts that were replaced long ago have left backups too.
    const newestFirst = lost.toSorted(
      (a, b) => (b.backups.lastGoodMs ?? 0) - (a.backups.lastGoodMs ?? 0),
    );
    return (
      newestFirst.find((volume) => replaces(own, volume)) ??
      newestFirst
        .filter(({ slots }) => !hasSurvived || slots.some(isNumbered))
        .find(
          (volume) =>
            !nodes.some(
              (node) => replaces(node, volume) && isAvailable(node) && this.#matches(node),
            ),
        )
    );
  }

  /** A restored or a later copy does not count: after a disaster, the choice for one node is none for the others. */
  #isIntactSince(volume: Volume, sinceMs: number): boolean {
    const copy = currentCopy(volume);
    const node = currentNode(this.#view, volume);
    if (copy === undefined || node === undefined || isDown(node) || isUnconfirmed(node))
      return false;
    return (
      ["empty", "found"].includes(copy.origin.kind) &&
      copy.origin.atMs < sinceMs &&
      volume.slots.includes(slotName({ ...this.#user, slot: node.id }))
    );
  }

  #usersOf({ slots }: Volume): readonly VolumeUser[] {
    return slots.map((slot) => userOfSlot(this.#view, slot)).filter((user) => user !== undefined);
  }

  #hasSingleUser(volume: Volume): boolean {
    return this.#usersOf(volume).some(({ service }) => hasOneCopy(service));
  }

  /** The constraints allow the node, and no other slot of the service has its task there. */
  #accepts(node: Node | undefined): boolean {
    const { service, slot } = this.#user;
    if (node === undefined || !this.#matches(node)) return false;
    return !this.#view
      .tasksOfNode(node.id)
      .some(
        (task) => task.serviceId === service.id && task.slot !== slot && shouldRun(task.desired),
      );
  }

  #matches(node: Node | undefined): boolean {
    const { Placement } =
      this.#view.revision(this.#user.service.id, this.#revision)?.template ?? {};
    this.#constraints ??= parseConstraints(Placement?.Constraints ?? []);
    return node !== undefined && matchesNode(this.#constraints, node);
  }
}

export function isAvailable(node: Node | undefined): boolean {
  return node?.status.state === "ready" && nodeAvailability(node) === "active";
}

function waitFor(whom: "backup" | "user", reason: string): VolumePlace {
  return { wait: { for: whom, reason } };
}
