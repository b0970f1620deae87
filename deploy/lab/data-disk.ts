/**
 * A disk with its own file system for the data of a host's daemons: a sparse image file in the
 * host's folder, which is kept when the host is switched off.
 */
import { existsSync, renameSync, truncateSync, writeFileSync } from "node:fs";

import { GIB } from "../../shared/core/bytes.js";
import { installMissing } from "../provision/packages.mjs";
import { commandInHost, type HostContext } from "./host-command.js";
import type { DataFileSystem, HostSettings } from "./host-settings.js";
import { LabError } from "./lab-error.js";
import type { LabHost } from "./layout.js";
import { pollUntil, type WaitOptions } from "./poll-until.js";
import { runProgram } from "./run-program.js";

const TOOLS = {
  xfs: { name: "xfsprogs", files: ["/usr/sbin/mkfs.xfs", "/sbin/mkfs.xfs"] },
  ext4: { name: "e2fsprogs", files: ["/usr/sbin/mkfs.ext4", "/sbin/mkfs.ext4"] },
  btrfs: {
    name: "btrfs-progs",
    files: ["/usr/sbin/mkfs.btrfs", "/sbin/mkfs.btrfs", "/bin/mkfs.btrfs"],
  },
} as const;

/** The kernel removes the loop device together with the mount. */
const MOUNT = `
  set -e
  image=$1; shift
  mkdir /run/disk
  mount -o loop "$image" /run/disk
  for folder; do
    mkdir -p "$folder" "/run/disk/\${folder##*/}"
    mount --bind "/run/disk/\${folder##*/}" "$folder"
  done
`;

/** @throws LabError if the tools to create the file system cannot be installed. */
export async function provideDiskTools(
  data: DataFileSystem,
  log: (line: string) => void,
): Promise<void> {
  if (data === "folder") return;
  try {
    await installMissing([TOOLS[data]], log);
  } catch (cause) {
    throw new LabError(`no ${data}: ${(cause as Error).message}`, { cause });
  }
}

export async function mountDataDisk(
  { dataDisk, dockerData, skepData }: LabHost,
  target: HostContext,
  { data, dataSize }: Pick<HostSettings, "data" | "dataSize">,
  signal: AbortSignal,
): Promise<void> {
  if (data === "folder") return;
  if (!existsSync(dataDisk)) {
    const image = `${dataDisk}.new`;
    writeFileSync(image, "");
    truncateSync(image, dataSize * GIB); // only what is written takes space on this machine
    await runProgram([`mkfs.${data}`, "-q", image], { signal });
    renameSync(image, dataDisk);
  }
  const command = ["sh", "-c", MOUNT, "sh", dataDisk, dockerData, skepData] as const;
  await runProgram(commandInHost(target, command), { signal });
}

/** @throws LabError if `discardUnsynced` does not work with this file system. */
export async function requireDiscardableDisk(data: DataFileSystem): Promise<void> {
  if (data !== "ext4" && data !== "xfs")
    throw new LabError("only a laboratory with --data ext4 or --data xfs can lose unsynced writes");
  await provideDiskTools("xfs", () => undefined); // xfs_io serves both
}

/** Shuts the file system down without writing its cache or its journal. */
export async function discardUnsynced(hostPid: number): Promise<void> {
  await runProgram(["xfs_io", "-x", "-c", "shutdown", `/proc/${hostPid}/root/run/disk`]);
}

/**
 * Waits until the disk is unmounted. Until then, another mount would get the file system that was
 * shut down.
 */
export async function waitForUnmount(
  { dataDisk, name }: LabHost,
  wait: WaitOptions,
): Promise<void> {
  await pollUntil(`the disk of ${name} to be unmounted`, wait, async () =>
    (await runProgram(["losetup", "--associated", dataDisk])) === "" ? "unmounted" : undefined,
  );
}
