/** The nftables ruleset of a task's namespace, accessed through netlink. */
import { PairCache } from "../../../shared/core/pair-cache.js";
import type { Elements, PresentTable } from "../kernel/core/table-changes.js";
import type { Ruleset } from "../kernel/nft-table-reconciler.js";
import {
  generationOf,
  GET_GENERATION,
  listElements,
  listObjects,
  parseChains,
  parseElements,
  parseSetNames,
  transaction,
} from "./core/nftables-messages.js";
import type { TaskTable } from "./core/task-rules.js";
import { NetlinkSocket } from "./netlink-socket.js";
import type { Place } from "./system-calls.js";

/** A change of an existing table up to this size is made without another thread. */
const BRIEF_BYTES_MAX = 8_192;
/**
 * Encoded transactions are cached, because tasks on the same networks change the same table in the
 * same way.
 */
const transactions = new PairCache<PresentTable, TaskTable, Uint8Array | undefined>();

export class TaskRuleset implements Ruleset<TaskTable>, Disposable {
  readonly #socket: NetlinkSocket;
  /** The generation that the kernel's ruleset has, unless another program has changed it. */
  #generation = 0;

  /** @throws KernelRefusedError, or that the namespace is gone */
  static async open(place: Place): Promise<TaskRuleset> {
    const rules = new TaskRuleset(await NetlinkSocket.open(place, "netfilter"));
    try {
      // The first request may load a module of the kernel.
      rules.#generation = generationOf(await rules.#socket.send(GET_GENERATION));
      return rules;
    } catch (error) {
      rules[Symbol.dispose]();
      throw error;
    }
  }

  private constructor(socket: NetlinkSocket) {
    this.#socket = socket;
  }

  /**
   * Whether another program has changed any table since the last call. Do not call it during a
   * change.
   */
  async takeForeignChange(): Promise<boolean> {
    const expected = this.#generation;
    this.#generation = generationOf(await this.#socket.sendNow(GET_GENERATION));
    return this.#generation !== expected;
  }

  async read(table: TaskTable): Promise<PresentTable | undefined> {
    const list = (object: "chain" | "rule" | "set"): Promise<Uint8Array[]> =>
      this.#socket.dump(listObjects(table, object));
    const listed = await list("chain");
    // A table without chains is as good as none.
    if (parseChains(table, listed, []).size === 0) return undefined;
    const chains = parseChains(table, listed, await list("rule"));
    const sets = new Map<string, Elements>();
    for (const name of parseSetNames(table, await list("set"))) {
      // Any other set is deleted as a whole, and its elements may be of any type.
      const replies = table.sets.has(name)
        ? await this.#socket.dump(listElements(table, name))
        : [];
      sets.set(name, parseElements(table, replies));
    }
    return { sets, chains };
  }

  async change(present: PresentTable | undefined, wanted: TaskTable): Promise<void> {
    const encode = (): Uint8Array | undefined => transaction(present, wanted);
    const request = present ? transactions.get(present, wanted, encode) : encode();
    if (request === undefined) return;
    const isBrief = present !== undefined && request.length <= BRIEF_BYTES_MAX;
    await (isBrief ? this.#socket.sendNow(request) : this.#socket.send(request));
    this.#generation++;
  }

  [Symbol.dispose](): void {
    this.#socket[Symbol.dispose]();
  }
}
