/** Answers the leader's questions about the room on this host's disks. */
import type { ServerResponse } from "node:http";

import {
  InvalidArgumentError,
  UnavailableError,
  UnknownRouteError,
} from "../../../shared/errors/cluster-error.js";
import { isVolumeName } from "../../../shared/model/backup.js";
import { type DiskRoom, ROOM_PATHS } from "../../../shared/model/disk-room.js";
import type { DiskGuard } from "./disk-guard.js";
import type { GuardedTasks } from "./guarded-tasks.js";

interface PoolRoom {
  /** @returns undefined unless the volume is in the pool */
  roomOf(volume: string, signal: AbortSignal): Promise<DiskRoom | undefined>;
  untilShort(signal: AbortSignal): Promise<string | undefined>;
}

export interface RoomRequestsOptions {
  readonly guard: DiskGuard;
  /** It answers for the volumes that are in it. */
  readonly pool?: PoolRoom | undefined;
  readonly tasks: Pick<GuardedTasks, "lastStop">;
  /** The space that a volume takes on its disk. */
  readonly sizeOf: (volume: string, signal: AbortSignal) => Promise<number>;
}

export class RoomRequests {
  readonly #options: RoomRequestsOptions;

  constructor(options: RoomRequestsOptions) {
    this.#options = options;
  }

  /** @param target the path with its query @param response ends the work when it closes */
  async answer(target: string, response: ServerResponse): Promise<object> {
    const { guard, pool, sizeOf, tasks } = this.#options;
    const [path, query] = target.split("?");
    const volume = new URLSearchParams(query).get("volume") ?? undefined;
    if (volume !== undefined && !isVolumeName(volume))
      throw new InvalidArgumentError(`${JSON.stringify(volume)} is not the name of a volume`);
    const closed = new AbortController();
    const close = (): void => closed.abort(new UnavailableError("the manager has hung up"));
    response.once("close", close).socket?.once("end", close);
    const pooled = volume === undefined ? undefined : await pool?.roomOf(volume, closed.signal);
    if (path === ROOM_PATHS.room) {
      const room = (await guard.readRoom(volume)) ?? throwInvisible();
      return { ...room, Volumes: pooled ?? room.Volumes, LastStop: tasks.lastStop };
    }
    if (path === ROOM_PATHS.shortage) {
      const shortage =
        pooled === undefined
          ? guard.untilShort("writer", closed.signal, volume)
          : pool?.untilShort(closed.signal);
      return { Reason: (await shortage) ?? throwInvisible() };
    }
    if (path !== ROOM_PATHS.size) throw new UnknownRouteError();
    if (volume === undefined) throw new InvalidArgumentError("name a volume");
    return { Bytes: await sizeOf(volume, closed.signal) };
  }
}

function throwInvisible(): never {
  throw new UnavailableError("this daemon cannot see the engine's directory");
}
