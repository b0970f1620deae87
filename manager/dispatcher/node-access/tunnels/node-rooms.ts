/** Asks nodes about the room on their disks. */
import { childController, pause } from "../../../../shared/async/signals.js";
import { SECOND_MS } from "../../../../shared/core/time.js";
import { isBug } from "../../../../shared/errors/bugs.js";
import { UnavailableError } from "../../../../shared/errors/cluster-error.js";
import { type DiskPlace, type NodeRoom, ROOM_PATHS } from "../../../../shared/model/disk-room.js";
import type { Logger } from "../../../../shared/ports/logger.js";
import { callEngine, type ExecOptions } from "./task-exec.js";

/** A node reads its disks at once, unless one of them hangs. */
const READ_LIMIT_MS = 10 * SECOND_MS;
/** The pause before a node that has not answered is watched again. */
const WATCH_PAUSE_MS = SECOND_MS;

/**
 * The methods return undefined if the node cannot answer, as a node of release 0.4.0 cannot. They
 * throw only when the signal is aborted.
 */
export interface NodeRooms {
  read(place: DiskPlace, signal: AbortSignal): Promise<NodeRoom | undefined>;
  /** The space that the volume takes on its disk. */
  sizeOf(place: DiskPlace, signal: AbortSignal): Promise<number | undefined>;
  /** Resolves with a sentence once the disk has reached its reserve. */
  untilShort(place: DiskPlace, signal: AbortSignal): Promise<string>;
}

interface RoomReaderOptions extends Omit<ExecOptions, "signal"> {
  readonly logger: Logger;
}

export class RoomReader implements NodeRooms {
  readonly #options: RoomReaderOptions;

  constructor(options: RoomReaderOptions) {
    this.#options = options;
  }

  async read(place: DiskPlace, signal: AbortSignal): Promise<NodeRoom | undefined> {
    using limited = childController(signal);
    const late = new UnavailableError("the node has not read its disks in time");
    const timer = this.#options.clock.after(READ_LIMIT_MS, () => limited.abort(late));
    const room = await this.#ask<NodeRoom>(ROOM_PATHS.room, place, limited.signal);
    timer.cancel();
    signal.throwIfAborted();
    return room;
  }

  async sizeOf(place: DiskPlace, signal: AbortSignal): Promise<number | undefined> {
    const size = await this.#ask<{ Bytes: number }>(ROOM_PATHS.size, place, signal);
    signal.throwIfAborted();
    return size?.Bytes;
  }

  async untilShort(place: DiskPlace, signal: AbortSignal): Promise<string> {
    for (;;) {
      signal.throwIfAborted();
      const shortage = await this.#ask<{ Reason: string }>(ROOM_PATHS.shortage, place, signal);
      if (shortage !== undefined) return shortage.Reason;
      await pause(this.#options.clock, WATCH_PAUSE_MS, signal);
    }
  }

  async #ask<T>(
    path: string,
    { nodeId, volume }: DiskPlace,
    signal: AbortSignal,
  ): Promise<T | undefined> {
    const query = volume === undefined ? "" : `?volume=${encodeURIComponent(volume)}`;
    try {
      return await callEngine<T>({ ...this.#options, signal }, nodeId, path + query);
    } catch (error) {
      if (isBug(error)) throw error;
      this.#options.logger.debug({ nodeId, error }, "a node has not told the room on its disk");
      return undefined;
    }
  }
}
