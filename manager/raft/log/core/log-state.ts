/**
 * What the records of the log add up to: the position of each entry, and the hard state. The same
 * after a restart as while it was written.
 */
import type { HardState } from "../../core/message.js";
import { EntryIndex } from "./entry-index.js";
import type { ScannedRecord } from "./scan-segment.js";

export class LogState {
  readonly entries: EntryIndex;
  #hardState: HardState = { term: 0, vote: undefined, commit: 0 };

  /** @param previousTerm term of the entry before `firstIndex`. */
  constructor(firstIndex: number, previousTerm: number) {
    this.entries = new EntryIndex(firstIndex, previousTerm);
  }

  get hardState(): HardState {
    return this.#hardState;
  }

  /** Applies the next record, which is in `segment`. */
  apply(segment: number, record: ScannedRecord): void {
    if (record.kind === "hard-state") this.#hardState = record.hardState;
    else if (record.kind === "reset") this.entries.resetTo(record.index, record.term);
    else if (record.kind === "entry") {
      const { count = 1, term, offset, endOffset } = record;
      for (let index = record.index; index < record.index + count; index++)
        this.entries.put({ index, term, segment, offset, endOffset });
    }
  }
}
