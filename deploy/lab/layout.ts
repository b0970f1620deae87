/**
 * Names, paths and addresses of a laboratory, computed from its folder and the number of hosts
 * alone, so that `down` finds everything even without a record.
 *
 * Every laboratory uses the same addresses. They do not conflict, because each has its own switch
 * in its own network namespace.
 */
import { createHash } from "node:crypto";
import { join } from "node:path";

import { LabError } from "./lab-error.js";

/** With more hosts, the engines alone overload a machine. */
export const HOSTS_MAX = 32;

/** Longest path of a unix socket, unix(7): 108 bytes including the final NUL. */
const SOCKET_PATH_BYTES_MAX = 107;
/** Unique enough, and short enough to read in cgroup paths. */
const ID_CHARS = 8;

export const PREFIX_LENGTH = 24;

/** A pseudo host whose network namespace contains the bridge between the hosts. */
export const SWITCH = "switch";

export interface LabHost {
  /** Starts at 1. */
  readonly number: number;
  readonly name: string;
  /** Address of `eth0`, the only interface. */
  readonly address: string;
  readonly folder: string;
  readonly dockerSocket: string;
  readonly skepSocket: string;
  readonly dockerLog: string;
  readonly skepLog: string;
  /** Mounted as the host's `/etc/docker`; contains the engine's settings. */
  readonly dockerEtc: string;
  readonly dockerConfig: string;
  /** The engine's data folder. */
  readonly dockerData: string;
  /** skepd's data folder. */
  readonly skepData: string;
  /** Image file with both data folders, if they have a file system of their own. */
  readonly dataDisk: string;
  /** Address of the engine's default bridge. */
  readonly bridgeAddress: string;
  /** Address pool for the engine's other networks. */
  readonly addressPool: string;
}

/** @param dir absolute. */
export function hostsOf(dir: string, count: number): LabHost[] {
  return Array.from({ length: count }, (_, index) => hostOf(dir, index + 1));
}

/** Name of the laboratory's cgroup and lock. */
export function labName(dir: string): string {
  return `skep-lab-${createHash("sha256").update(dir).digest("hex").slice(0, ID_CHARS)}`;
}

/** @throws LabError if the folder or a number is invalid. */
export function checkLabSize(
  dir: string,
  size: { readonly hosts: number; managers: number },
): void {
  const { hosts, managers } = size;
  if (!Number.isInteger(hosts) || hosts < 1 || hosts > HOSTS_MAX) {
    throw new LabError(`--hosts ${hosts}: a laboratory has 1 to ${HOSTS_MAX} hosts`);
  }
  if (!Number.isInteger(managers) || managers < 0 || managers > hosts) {
    throw new LabError(`--managers ${managers}: of ${hosts} hosts, 0 to ${hosts} can be managers`);
  }
  const longest = Math.max(
    ...hostsOf(dir, hosts).map(({ dockerSocket }) => Buffer.byteLength(dockerSocket)),
  );
  if (longest > SOCKET_PATH_BYTES_MAX) {
    const spare = SOCKET_PATH_BYTES_MAX - (longest - Buffer.byteLength(dir));
    throw new LabError(
      `${dir} has ${Buffer.byteLength(dir)} bytes, and socket paths below it would have ${longest} of at most ${SOCKET_PATH_BYTES_MAX}: choose a directory of at most ${spare} bytes`,
    );
  }
  if (dir === "/run" || dir.startsWith("/run/")) {
    throw new LabError(
      `${dir} is below /run, which every host replaces by its own: choose another`,
    );
  }
}

function hostOf(dir: string, number: number): LabHost {
  const name = `host${number}`;
  const folder = join(dir, name);
  return {
    number,
    name,
    address: `192.168.77.${number}`,
    folder,
    dockerSocket: join(folder, "docker.sock"),
    skepSocket: join(folder, "skep.sock"),
    dockerLog: join(folder, "dockerd.log"),
    skepLog: join(folder, "skepd.log"),
    dockerEtc: join(folder, "etc-docker"),
    dockerConfig: join(folder, "etc-docker", "daemon.json"),
    dockerData: join(folder, "docker"),
    skepData: join(folder, "skep"),
    dataDisk: join(folder, "disk.img"),
    bridgeAddress: `172.17.${number}.1/24`,
    addressPool: `base=172.18.${number}.0/24,size=28`,
  };
}
