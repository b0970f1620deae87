/**
 * A transaction on the speculative head, which is the committed state plus the proposed commands.
 * All of its changes become one command, or none do.
 */
import { assert } from "../../shared/errors/assert.js";
import { InvalidArgumentError } from "../../shared/errors/cluster-error.js";
import type { AuditEntry } from "../../shared/model/audit-entry.js";
import { recordProblem } from "../../shared/records/record.js";
import type { ProtoWriter } from "../../shared/rpc/proto-writer.js";
import { type CommandHeader, CommandWriter, type EncodedCommand } from "./command-codec.js";
import { applyChange } from "./core/apply/change.js";
import type { Change, StoreEvent } from "./core/change.js";
import { Draft } from "./core/draft.js";
import type { Head } from "./core/head.js";
import { checkReadableByManagers } from "./core/manager-formats.js";
import { fitToFormat } from "./core/optional-fields.js";
import type { Transaction } from "./store-access.js";

export class HeadTransaction implements Transaction {
  readonly view: Head;
  readonly atMs: number;
  readonly #draft: Draft;
  readonly #writer: CommandWriter;
  #failure: { readonly error: unknown } | undefined;
  #open = true;

  /** @param writer reserved for this transaction until it is closed. */
  constructor(head: Head, header: CommandHeader, writer: ProtoWriter) {
    this.view = head;
    this.atMs = header.atMs;
    this.#draft = new Draft(head, { atMs: header.atMs, sequence: head.sequence + 1 });
    this.#writer = new CommandWriter(header, writer);
  }

  get size(): { readonly changes: number; readonly bytes: number } {
    return this.#writer;
  }

  get changes(): readonly StoreEvent[] {
    return this.#draft.events();
  }

  get hasChanges(): boolean {
    return this.#draft.hasChanges || this.#writer.auditEntries > 0;
  }

  record(entry: Omit<AuditEntry, "atMs">): void {
    assert(this.#open, "a transaction was used after its write function had returned");
    this.#writer.record({ ...entry, atMs: this.atMs });
  }

  apply(change: Change): void {
    assert(this.#open, "a transaction was used after its write function had returned");
    this.throwIfFailed();
    try {
      // Every release reads format 1, and this command's format so far has been checked already.
      const checkedFormat = Math.max(1, this.#writer.format);
      const added = this.#writer.add(fitToFormat(change, this.view));
      if (this.#writer.format > checkedFormat)
        checkReadableByManagers(this.view, this.#writer.format);
      // Only the proposer validates, because the schemas of releases differ.
      const problem = added.kind === "put-record" ? recordProblem(added.storedRecord) : undefined;
      if (problem !== undefined) throw new InvalidArgumentError(problem);
      applyChange(this.#draft, added);
    } catch (error) {
      this.#failure = { error };
      throw error;
    }
  }

  /** A failed change may have been applied partially, so no change may follow it. */
  throwIfFailed(): void {
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  rollback(): void {
    this.#draft.rollback();
  }

  close(): void {
    this.#open = false;
  }

  finish(): EncodedCommand {
    return this.#writer.finish();
  }
}
