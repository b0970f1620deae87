/**
 * Reconciles one nftables table in one network namespace. Changes are computed against the table
 * written last, so that a small change is a small transaction; a drift check reads the table and
 * repairs it.
 */
import { digestTable, type PresentTable, type Table, tableChanges } from "./core/table-changes.js";
import { KernelRefusedError } from "./kernel.js";

/** Drift that was repaired, as commands; empty if there was none. */
export type Repairs = readonly string[];

/** The tables of a namespace. Both methods throw KernelRefusedError. */
export interface Ruleset<Wanted extends Table> {
  /** @returns undefined if there is no such table */
  read(table: Wanted): Promise<PresentTable | undefined>;
  /**
   * Makes the change in one transaction. If `present` is undefined, it replaces any table of that
   * name.
   */
  change(present: PresentTable | undefined, wanted: Wanted): Promise<void>;
}

export class NftTableReconciler<Wanted extends Table> {
  readonly #rules: Ruleset<Wanted>;
  #known: PresentTable | undefined;

  constructor(rules: Ruleset<Wanted>) {
    this.#rules = rules;
  }

  /** @throws KernelRefusedError after which the table is read again */
  async apply(wanted: Wanted): Promise<void> {
    const believed = this.#known;
    if (believed === undefined || !(await this.#tryChange(believed, wanted))) {
      await this.#change(await this.#rules.read(wanted), wanted);
    }
  }

  /** False if the kernel refused, because someone else changed the table. */
  async #tryChange(believed: PresentTable, wanted: Wanted): Promise<boolean> {
    try {
      await this.#change(believed, wanted);
      return true;
    } catch (cause) {
      if (cause instanceof KernelRefusedError) return false;
      throw cause;
    }
  }

  /** Reads the table and repairs drift. @throws KernelRefusedError */
  async repair(wanted: Wanted): Promise<Repairs> {
    const present = await this.#rules.read(wanted);
    await this.#change(present, wanted);
    const at = `${wanted.family} ${wanted.name}`;
    if (present === undefined) return [`add table ${at}`];
    return tableChanges(present, wanted).map(({ kind, name }) => `${kind} ${at} ${name}`);
  }

  /** Call it when the table is removed. */
  forget(): void {
    this.#known = undefined;
  }

  async #change(present: PresentTable | undefined, wanted: Wanted): Promise<void> {
    this.#known = undefined;
    await this.#rules.change(present, wanted);
    this.#known = sharedForm(wanted);
  }
}

/** Tasks on the same networks share a table. With one form of it, they also share each change. */
const forms = new WeakMap<Table, PresentTable>();

function sharedForm(wanted: Table): PresentTable {
  return forms.getOrInsertComputed(wanted, () => digestTable(wanted));
}
