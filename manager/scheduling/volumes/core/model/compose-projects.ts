/** Which stacks `skep deploy` has deployed. Their services keep their data as in Compose, and not as in Docker Swarm. */
import type { StoreEvent } from "../../../../store/core/change.js";
import type { StateIndex } from "../../../../store/core/state-index.js";
import type { StoreView } from "../../../../store/core/view.js";
import { findRecord, listRecords } from "../../../../store/records/core/read-records.js";

/** A running deployment counts only if it is the first, since a plan is made without it. */
export function isComposeProject(view: StoreView, stack: string | undefined): boolean {
  if (stack === undefined) return false;
  const dialects = view.index(LastDialects).byStack;
  const dialect = dialects.has(stack)
    ? dialects.get(stack)
    : findRecord(view, "deployment", stack)?.facts.release.Source?.Dialect;
  return dialect === "compose";
}

/** The dialect of each stack's last release. */
class LastDialects implements StateIndex {
  readonly #view: StoreView;
  #byStack: ReadonlyMap<string, string | undefined> | undefined;

  constructor(view: StoreView) {
    this.#view = view;
  }

  changed(event: StoreEvent): void {
    if (event.type === "record" && (event.after ?? event.before)?.kind === "release")
      this.#byStack = undefined;
  }

  get byStack(): ReadonlyMap<string, string | undefined> {
    this.#byStack ??= new Map(
      listRecords(this.#view, "release")
        .map(({ facts }) => facts.release)
        .sort((a, b) => a.Number - b.Number)
        .map(({ Source, Stack }) => [Stack, Source?.Dialect]),
    );
    return this.#byStack;
  }
}
