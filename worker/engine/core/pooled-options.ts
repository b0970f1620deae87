/** The options with which the engine mounts a copy that is in a pool (`worker/volumes/pool/`). */
import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";

/**
 * This directory has a link to the device of each attached pool, named by its UUID. A loop device has another
 * number after each boot, and the options of a volume cannot change.
 */
export const DEVICE_LINKS = "/run/skep_pools";

const MOUNT_OPTIONS = /^subvol=copies\/([^,/]+),noatime,nodiscard$/;

type DriverOptions = Readonly<Record<string, string>>;

export interface PooledPlace {
  readonly poolUuid: string;
  readonly copyId: string;
}

/**
 * Makes one word of the shell, and one part of a path, of any text. Keys and ids come from other hosts.
 * @throws InvalidArgumentError it is empty
 */
export function escapeName(text: string): string {
  if (text === "") throw new InvalidArgumentError("a name in the pool cannot be empty");
  return encodeURIComponent(text)
    .replaceAll("%40", "@")
    .replace(/^[.-]|[!'()*~]/g, (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`);
}

export function copyPath(copyId: string): string {
  return `copies/${escapeName(copyId)}`;
}

/** With `atime`, a read would count as a change. With `discard`, the pool's file would become sparse. */
export function engineOptions({ copyId, poolUuid }: PooledPlace): DriverOptions {
  return {
    type: "btrfs",
    device: `${DEVICE_LINKS}/${poolUuid}`,
    o: `subvol=${copyPath(copyId)},noatime,nodiscard`,
  };
}

/** @returns undefined unless these are the options of a pooled copy */
export function pooledPlace(options: DriverOptions | null | undefined): PooledPlace | undefined {
  const { device = "", o = "" } = options ?? {};
  const copyId = unescapeName(MOUNT_OPTIONS.exec(o)?.[1]);
  if (copyId === undefined || !device.startsWith(`${DEVICE_LINKS}/`)) return undefined;
  return { poolUuid: device.slice(DEVICE_LINKS.length + 1), copyId };
}

/** @returns undefined for what `escapeName` has not written */
export function unescapeName(escaped = ""): string | undefined {
  try {
    const text = decodeURIComponent(escaped);
    return escapeName(text) === escaped ? text : undefined;
  } catch {
    return undefined;
  }
}
