/**
 * Follows which copy has the newest content of each volume, by what tasks do on the disks. Checks that
 * no task starts on an empty or outdated copy without the user's choice.
 */
import { allVolumes } from "../../../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { currentCopy } from "../../../../manager/scheduling/volumes/core/model/volume-state.js";
import type { Node } from "../../../../shared/model/node.js";
import { type Container, type Content, type Copy, describeCopy, missingFrom } from "../facts.js";
import { workloadNameOf, workloadOf } from "../workloads.js";
import type { World } from "../world.js";

/** A volume as its users see it. */
interface Data {
  current: Copy;
  /** Its node was removed while it had no backup. */
  mayBeEmpty: boolean;
  /** Each restore and each return to a kept copy gives up writes only once. */
  readonly usedChoices: Set<string>;
  /** The slots of readers that have had it. Other readers have empty volumes of their own. */
  readonly readers: Set<string>;
}

export class CurrentCopies {
  readonly #world: World;
  readonly #byOwner = new Map<string, Data>();
  readonly #byRoot = new Map<string, Data>();
  /** The ids of the operations that may give up writes. One that fails before its commit may not. */
  readonly #choices = new Set<string>();
  /** The ids of the backups that were reported as taken. */
  readonly #completed = new Set<string>();
  /** The current copies that are newer than a restored state, until their hosts have connected to it. */
  #unheardOf: readonly Copy[] = [];
  /** Those of them whose host the user has taken out of the cluster. */
  readonly #abandoned = new Set<Copy>();
  #restoredMs = 0;
  /** The ids of the copies that moves have made current. */
  readonly #moved = new Set<string>();

  constructor(world: World) {
    const { events } = world;
    this.#world = world;
    events.on("started", (container) => this.#started(container));
    events.on("renamed", (copy) => {
      const data = this.#byRoot.get(copy.content.root);
      if (data !== undefined && !copy.name.includes(".")) this.#replace(data, copy, "the volume");
    });
    events.on("committed", ({ id, operation, parts, volumes: [key = ""] }) => {
      if (operation === "move") for (const { copyId } of parts) this.#moved.add(copyId);
      if (operation === "restore" || operation === "revert") this.#choices.add(id);
      const isFromStandby = parts.some(({ source }) => source === "standby");
      if (operation === "revert" || isFromStandby) this.#chooseKept(key, id);
    });
    events.on("ended", ({ id }, { result }) => {
      if (result === "completed") this.#completed.add(id);
    });
    events.on("createdByHand", (copy) => this.#choose(copy));
    events.on("stateRestored", () => {
      this.#restoredMs = world.cluster.nowMs;
      const known = allVolumes(world.view).map((volume) => currentCopy(volume)?.id);
      this.#unheardOf = this.all.filter(({ id }) => !known.includes(id));
      this.#abandonWithoutNode(world.view.nodes());
    });
    events.on("tick", () => {
      this.#unheardOf = this.#unheardOf.filter((copy) => !this.#isReported(copy));
      for (const copy of this.#abandoned) if (this.#isReported(copy)) this.#abandoned.delete(copy);
    });
    events.on("diskLost", (host) => this.#diskLost(host));
    events.on("nodeRemoved", (node) => this.#nodeRemoved(node));
  }

  /** It includes those on lost disks. */
  get all(): readonly Copy[] {
    return [...this.#byOwner.values()].map(({ current }) => current);
  }

  /** The current copy of the volume from which this content comes. */
  of({ root }: Content): Copy | undefined {
    return this.#byRoot.get(root)?.current;
  }

  #started(container: Container): void {
    const { copies, isReader, service, slot } = container;
    if (this.#isUnaware(container)) return;
    for (const copy of copies) {
      const owner = workloadOf(service).owner === undefined ? copy.name : `${copy.name}@${slot}`;
      if (this.#isMovedInPlaceOfLost(copy, owner)) this.#choose(copy);
      const known = this.#byOwner.get(owner);
      if (isReader) {
        if (known?.current === copy) known.readers.add(slot);
        if (known?.readers.has(slot)) this.#check(known, copy, `${service}.${slot}`);
        continue;
      }
      this.#handOver(copy, known);
      const data = known ?? {
        current: copy,
        mayBeEmpty: false,
        usedChoices: new Set(),
        readers: new Set(),
      };
      this.#replace(data, copy, `${service}.${slot}`);
      this.#byOwner.set(owner, data);
      this.#byRoot.set(copy.content.root, data);
    }
  }

  /** A user can move the volume of a global service to a host that has lost its own. */
  #isMovedInPlaceOfLost({ content, id }: Copy, owner: string): boolean {
    const own = this.#byOwner.get(owner)?.current;
    if (own === undefined || own.content.root === content.root) return false;
    const isLost = !this.#world.copies.includes(own);
    return isLost && this.#moved.has(id) && workloadOf(owner).owner === "host";
  }

  /** A user can restore the volume of a global service on another host. The former one is then a new slot. */
  #handOver({ content }: Copy, taker: Data | undefined): void {
    const giver = this.#byRoot.get(content.root);
    if (giver === taker || !this.#choices.has(content.chosenBy ?? "")) return;
    for (const [owner, data] of this.#byOwner)
      if (data === giver && workloadOf(owner).owner === "host") this.#byOwner.delete(owner);
  }

  /** A host that is cut off goes on with its tasks, also after the cluster has replaced them. */
  #isUnaware({ host, taskId }: Container): boolean {
    const desired = this.#world.view.task(taskId)?.desired ?? "shutdown";
    return desired === "shutdown" && this.#world.host(host).connectedMs === 0;
  }

  #replace(data: Data, copy: Copy, user: string): void {
    if (copy === data.current) return;
    this.#check(data, copy, user);
    if (copy.content.root !== data.current.content.root) data.readers.clear();
    data.current = copy;
    data.mayBeEmpty = false;
    data.usedChoices.add(copy.content.chosenBy ?? "");
  }

  #check({ current, mayBeEmpty, usedChoices }: Data, copy: Copy, user: string): void {
    const { chosenBy = "", writes } = copy.content;
    if (mayBeEmpty && writes.length === 0) return;
    if (this.#isGivenUp(current, copy)) return;
    if (this.#choices.has(chosenBy) && !usedChoices.has(chosenBy)) return;
    if (missingFrom(copy.content, current.content).length === 0) return;
    this.#world.report(
      "no task starts on an empty or outdated copy",
      `${user} gets ${describeCopy(copy)} instead of ${describeCopy(current)}`,
    );
  }

  /** Whether the user has removed the host of a copy that is newer than a restored state, or its disk is gone. */
  #isGivenUp(current: Copy, taken: Copy): boolean {
    const isLost = this.#unheardOf.includes(current) && !this.#world.copies.includes(current);
    if (!isLost && !this.#abandoned.has(current)) return false;
    return taken.content.writes.length > 0 || workloadOf(taken.name).distributed !== undefined;
  }

  #abandonWithoutNode(nodes: readonly Node[]): void {
    const hosts = nodes.map(({ description }) => description?.Hostname);
    for (const copy of this.#unheardOf) if (!hosts.includes(copy.host)) this.#abandoned.add(copy);
  }

  #isReported(copy: Copy): boolean {
    const { connectedMs, copies } = this.#world.host(copy.host);
    const isOfEpoch = connectedMs > 0 && this.#world.cluster.nowMs - connectedMs > this.#restoredMs;
    return isOfEpoch && copies.includes(copy);
  }

  #choose(copy: Copy): void {
    const chosenBy = `choice ${this.#choices.size}`;
    this.#choices.add(chosenBy);
    copy.content = { ...copy.content, chosenBy };
  }

  #chooseKept(key: string, chosenBy: string): void {
    for (const copy of this.#world.copies) {
      if (workloadNameOf(copy.name) === workloadNameOf(key) && !this.all.includes(copy))
        copy.content = { ...copy.content, chosenBy };
    }
  }

  #nodeRemoved({ description, id }: Node): void {
    this.#abandonWithoutNode(this.#world.view.nodes().filter((node) => node.id !== id));
    for (const data of this.#byOwner.values()) {
      const { connectedMs, copies, name, worker } = this.#world.host(data.current.host);
      const hasJoinedAgain =
        worker.nodeId !== id && connectedMs > 0 && copies.includes(data.current);
      if (description?.Hostname === name && !hasJoinedAgain) this.#giveUp(data);
    }
  }

  /** In a global service, a new host is a new slot. */
  #diskLost(host: string): void {
    for (const [owner, data] of this.#byOwner) if (owner.endsWith(`@${host}`)) this.#giveUp(data);
  }

  #giveUp(data: Data): void {
    data.mayBeEmpty ||= !this.#world.repository.backups.some(
      ({ content, operationId }) =>
        this.of(content) === data.current && this.#completed.has(operationId),
    );
  }
}
