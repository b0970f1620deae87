/**
 * The leader's loop that stores on which hosts the slots have their directories, so that the cluster remembers
 * it when the tasks and services that showed it are gone.
 */
import { ControlLoop } from "../loops/control-loop.js";
import type { LeaderLoop } from "../loops/leader-loops.js";
import { hasRoom } from "../store/batches.js";
import type { StoreEvent } from "../store/core/change.js";
import {
  becameReadable,
  isReadableByManagers,
  RECORDS_FORMAT,
} from "../store/core/manager-formats.js";
import type { StoreAccess, Transaction } from "../store/store-access.js";
import { DirectoryIndex, progressOf } from "./core/directories/directory-index.js";
import { planDirectories } from "./core/directories/plan-directories.js";
import { epochOf } from "./core/directories/reported-directories.js";
import type { VolumeKeeperOptions } from "./volume-keeper.js";
import { putDirectories } from "./write-volumes.js";

export class DirectoryKeeper implements LeaderLoop {
  readonly name = "directory keeper";
  readonly #store: StoreAccess;
  readonly #loop: ControlLoop<"directories">;

  constructor({ clock, logger, store }: VolumeKeeperOptions) {
    this.#store = store;
    const reconcile = (): Promise<void> => store.update(storeDirectories);
    this.#loop = new ControlLoop({ name: this.name, clock, logger, reconcile });
  }

  async run({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    const watch = this.#store.watch(({ events }) => {
      if (events.some((event) => this.#isRelevant(event))) this.#loop.enqueue("directories");
    });
    try {
      this.#loop.enqueue("directories");
      await this.#loop.run({ signal });
    } finally {
      watch.close();
    }
  }

  #isRelevant(event: StoreEvent): boolean {
    const view = this.#store.committed;
    const index = view.index(DirectoryIndex);
    if (index.stored.size === 0 && !index.hasServices && epochOf(view) === 0) return false;
    if (index.isAffectedBy(event)) return true;
    if (event.type === "node") return becameReadable(view, event.before, RECORDS_FORMAT);
    if (event.type !== "task") return event.type === "service";
    // The start of a task ends a relocation, also that of a service with only anonymous volumes.
    if (event.after === undefined || progressOf(event.before) === progressOf(event.after))
      return false;
    return index.isRelocated(view.service(event.after.serviceId)?.frame.Name ?? "");
  }
}

/** The events of this command lead to the next, for the records that did not fit. */
function storeDirectories(tx: Transaction): void {
  if (!isReadableByManagers(tx.view, RECORDS_FORMAT)) return;
  for (const [slot, facts] of planDirectories(tx.view))
    if (hasRoom(tx)) putDirectories(tx, slot, facts);
}
