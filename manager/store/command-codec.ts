/**
 * Encodes and decodes commands. Each change is encoded as it is added, so that the size limit is
 * enforced while the transaction can still be rolled back, and nothing is encoded twice.
 */
import { assert } from "../../shared/errors/assert.js";
import { TooLargeError, UnimplementedError } from "../../shared/errors/cluster-error.js";
import { type AuditEntry, limitedEntry } from "../../shared/model/audit-entry.js";
import type { WireObject } from "../../shared/rpc/object-codec.js";
import { ProtoWriter } from "../../shared/rpc/proto-writer.js";
import { messageType } from "../../shared/rpc/protocol.js";
import { STATE_FORMAT } from "../../shared/rpc/state-format.js";
import type { Change, Command } from "./core/change.js";
import { formatOfContent } from "./core/content-format.js";
import { CHANGES_PER_COMMAND_MAX, COMMAND_BYTES_MAX, TooManyChangesError } from "./limits.js";
import { checkSpecSizes } from "./spec-sizes.js";
import { auditConverter, changeConverter } from "./state-codec.js";

const commandType = messageType("skep.state.v1.Command");

/** Field numbers in `state.proto`. */
const COMMAND = { format: 1, atMs: 2, requestId: 3, changes: 4, audit: 5 } as const;

export interface CommandHeader {
  readonly atMs: number;
  readonly requestId?: string;
}

export class CommandWriter {
  readonly #header: CommandHeader;
  readonly #changes: Change[] = [];
  readonly #audit: AuditEntry[] = [];
  readonly #writer: ProtoWriter;

  /**
   * @param writer used by this command alone until `finish` is called or the command is abandoned.
   */
  constructor(header: CommandHeader, writer: ProtoWriter) {
    this.#header = header;
    this.#writer = writer;
    writer.reset();
  }

  get changes(): number {
    return this.#changes.length;
  }

  get auditEntries(): number {
    return this.#audit.length;
  }

  get bytes(): number {
    return this.#writer.length;
  }

  /** The lowest format of the state that can express the changes so far. */
  get format(): number {
    return this.#writer.format;
  }

  /**
   * @returns the change as every manager will decode it; the caller must continue with this one.
   * @throws TooLargeError a spec, or the whole command, exceeds its limit.
   */
  add(change: Change): Change {
    const start = this.#writer.length;
    const begun = this.#writer.beginLong(COMMAND.changes);
    changeConverter.append(this.#writer, change);
    this.#writer.endLong(begun);
    this.#writer.raiseFormat(formatOfContent(change));
    if (this.bytes > COMMAND_BYTES_MAX)
      throw new TooLargeError("the command", {
        bytes: this.bytes,
        limitBytes: COMMAND_BYTES_MAX,
      });
    if (this.changes >= CHANGES_PER_COMMAND_MAX) throw new TooManyChangesError();
    const asRead = this.#asRead(change, start);
    this.#changes.push(asRead);
    return asRead;
  }

  record(entry: AuditEntry): void {
    const limited = limitedEntry(entry);
    const begun = this.#writer.beginLong(COMMAND.audit);
    auditConverter.append(this.#writer, limited);
    this.#writer.endLong(begun);
    this.#audit.push(limited);
  }

  finish(): EncodedCommand {
    const { format } = this;
    const audit = this.#audit;
    const command = {
      format,
      ...this.#header,
      changes: this.#changes,
      ...(audit.length > 0 && { audit }),
    };
    this.#writer.uint(COMMAND.format, format);
    this.#writer.double(COMMAND.atMs, this.#header.atMs);
    const { requestId } = this.#header;
    if (requestId !== undefined) this.#writer.presentText(COMMAND.requestId, requestId);
    return { command, data: this.#writer.take() };
  }

  #asRead(change: Change, start: number): Change {
    // A change of a task holds no specs, so it reads as it is unless a string is malformed. A spec
    // may contain values that JSON cannot represent, and its caller may still modify it.
    if (isTaskChange(change) && this.#writer.exact) return change;
    const message = commandType.decode(this.#writer.since(start));
    for (const decoded of message.changes) checkSpecSizes(decoded);
    const [asRead] = changesOf(message);
    assert(asRead !== undefined, "the change that was just encoded can be decoded");
    return asRead;
  }
}

function isTaskChange(change: Change): boolean {
  return "taskId" in change || "task" in change;
}

export interface EncodedCommand {
  readonly command: Command;
  /** The command as encoded for the log. */
  readonly data: Uint8Array;
}

export function encodeCommand(command: Command): Uint8Array {
  const { audit = [], changes, ...header } = command;
  const writer = new CommandWriter(header, new ProtoWriter());
  for (const change of changes) writer.add(change);
  for (const entry of audit) writer.record(entry);
  return writer.finish().data;
}

/**
 * @throws UnimplementedError a later release wrote it. Skipping it would make the state diverge
 *   from that of the other managers, so this manager must stop.
 */
export function decodeCommand(data: Uint8Array): Command {
  const message = commandType.decode(data);
  const { atMs, format, requestId } = message;
  if (format > STATE_FORMAT)
    throw new UnimplementedError(
      `a command has format ${format}, this release reads up to ${STATE_FORMAT}: update this manager`,
    );
  return {
    format,
    atMs,
    ...(requestId !== undefined && { requestId }),
    changes: changesOf(message),
    ...(message.audit.length > 0 && {
      audit: message.audit.map((entry) => auditConverter.fromMessage(entry)),
    }),
  };
}

function changesOf({ changes }: { readonly changes: readonly WireObject[] }): Change[] {
  return changes.map((message, index) => {
    const change = changeConverter.fromMessage(message);
    if (change !== undefined) return change;
    throw new UnimplementedError(
      `change ${index} of a command is of a kind that this release does not know: update this manager`,
    );
  });
}
