/** Checks and prepares the machine for a laboratory. */
import { accessSync, constants, existsSync, readFileSync, writeFileSync } from "node:fs";

import { hasApt } from "../provision/apt.mjs";
import { ENGINE_PACKAGES, installMissing } from "../provision/packages.mjs";
import { cgroupMounts } from "./cgroups.js";
import { LabError } from "./lab-error.js";

/** Bits of CapEff, capabilities(7). Namespaces, mounts and bridges require both. */
const CAP_NET_ADMIN = 12n;
const CAP_SYS_ADMIN = 21n;

/**
 * The limits of neighbour tables are global to the machine, and too low for many hosts: with the
 * default of 1,024 entries, a table is full once forty containers talk to each other.
 */
const MIN_NEIGHBOUR_LIMITS = { gc_thresh3: 65_536, gc_thresh2: 49_152, gc_thresh1: 8_192 } as const;

/** @returns the reason why this machine cannot run a laboratory; undefined if it can. */
export function labUnsupportedReason(): string | undefined {
  if (process.platform !== "linux") return "its hosts are namespaces, which only Linux has";
  if (!isRoot()) return "creating namespaces requires root";
  const capabilities = /^CapEff:\s*([0-9a-f]+)$/m.exec(readFileSync("/proc/self/status", "utf8"));
  const effective = BigInt(`0x${capabilities?.[1] ?? "0"}`);
  const needed = (1n << CAP_NET_ADMIN) | (1n << CAP_SYS_ADMIN);
  if ((effective & needed) !== needed) return "CAP_NET_ADMIN and CAP_SYS_ADMIN are required";
  const cgroups = cgroupMounts(readFileSync("/proc/self/mounts", "utf8"));
  if (cgroups === undefined) return "no cgroup that supports freezing is mounted";
  if (!isWritable(cgroups.freezer.path)) return `${cgroups.freezer.path} cannot be written to`;
  if (!existsSync("/usr/sbin/dockerd") && !hasApt()) {
    return "neither dockerd nor apt is installed: install Docker, nftables, iptables, iproute2, rsync and btrfs-progs";
  }
  return undefined;
}

/** @throws LabError */
export function requireRoot(): void {
  if (!isRoot()) throw new LabError("this requires root");
}

/** @throws LabError with the reason why this machine cannot run a laboratory. */
export async function prepareMachine(log: (line: string) => void): Promise<void> {
  const reason = labUnsupportedReason();
  if (reason !== undefined) throw new LabError(`cannot create a laboratory: ${reason}`);
  try {
    await installMissing(ENGINE_PACKAGES, log);
  } catch (cause) {
    throw new LabError(`installing the required packages failed: ${(cause as Error).message}`, {
      cause,
    });
  }
  raiseNeighbourLimits();
}

function raiseNeighbourLimits(): void {
  for (const family of ["ipv4", "ipv6"]) {
    for (const [name, minimum] of Object.entries(MIN_NEIGHBOUR_LIMITS)) {
      const path = `/proc/sys/net/${family}/neigh/default/${name}`;
      if (!existsSync(path) || Number(readFileSync(path, "utf8")) >= minimum) continue;
      try {
        writeFileSync(path, String(minimum));
      } catch (cause) {
        throw new LabError(`${path} cannot be written to`, { cause });
      }
    }
  }
}

function isRoot(): boolean {
  return process.getuid?.() === 0;
}

function isWritable(folder: string): boolean {
  try {
    accessSync(folder, constants.W_OK);
    return true;
  } catch {
    return false; // mounted read-only, as in a container that is not privileged
  }
}
