/** Creates the cgroup of all tasks and sets its limits. Nothing of it outlasts a reboot. */
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";

import type { HostSize } from "./core/budget.js";
import { ancestorsOf, type Controller, type GroupLocation } from "./core/group-location.js";
import type { KernelFiles } from "./kernel-files.js";

/**
 * The tasks' CPU weight is half of the default: on a busy host, the system's services get up to two
 * thirds of the time.
 */
const CPU_WEIGHT = 50;
const CPU_SHARES_V1 = 512;
const SYSTEMCTL_TIMEOUT_MS = 30_000;
/** A kernel that does not account for swap lacks these files. */
const SWAP_FILE_V1 = "memory.memsw.limit_in_bytes";
const SWAP_FILE_V2 = "memory.swap.max";

type Setting = readonly [controller: Controller, file: string, value: number];

export async function limitGroup(
  kernel: KernelFiles,
  { driver, name, path }: GroupLocation,
  limits: HostSize,
  signal: AbortSignal,
): Promise<void> {
  if (driver === "systemd") await limitSlice(name, limits, signal);
  else await limitFolders(kernel, path, limits);
}

/** Sets the limits through systemd, which would undo direct writes to the files of a slice. */
async function limitSlice(slice: string, limits: HostSize, signal: AbortSignal): Promise<void> {
  const systemctl = (...args: string[]): Promise<unknown> =>
    promisify(execFile)("systemctl", args, { signal, timeout: SYSTEMCTL_TIMEOUT_MS });
  await systemctl(
    "set-property",
    "--runtime",
    slice,
    `MemoryMax=${limits.memoryBytes}`,
    `MemorySwapMax=${limits.swapBytes}`,
    `CPUWeight=${CPU_WEIGHT}`,
    `TasksMax=${limits.pids}`,
  );
  await systemctl("start", slice);
}

async function limitFolders(kernel: KernelFiles, path: string, limits: HostSize): Promise<void> {
  const controllers = kernel.controllers();
  for (const controller of controllers) {
    await mkdir(kernel.folder(controller, path), { recursive: true });
    if (kernel.version === 1) continue;
    for (const ancestor of ancestorsOf(path)) {
      const file = join(kernel.folder(controller, ancestor), "cgroup.subtree_control");
      await writeFile(file, `+${controller}`);
    }
  }
  const settings = kernel.version === 1 ? settingsV1(limits) : settingsV2(limits);
  for (const [controller, name, value] of settings) {
    if (!controllers.includes(controller)) continue;
    const file = join(kernel.folder(controller, path), name);
    if ([SWAP_FILE_V1, SWAP_FILE_V2].includes(name) && !existsSync(file)) continue;
    await writeFile(file, String(value));
  }
}

function settingsV1({ memoryBytes, pids, swapBytes }: HostSize): Setting[] {
  return [
    ["cpu", "cpu.shares", CPU_SHARES_V1],
    ["pids", "pids.max", pids],
    ["memory", "memory.use_hierarchy", 1],
    // This limit includes the memory, and may at no moment be below the limit of memory.
    ["memory", SWAP_FILE_V1, -1],
    ["memory", "memory.limit_in_bytes", memoryBytes],
    ["memory", SWAP_FILE_V1, memoryBytes + swapBytes],
  ];
}

function settingsV2({ memoryBytes, pids, swapBytes }: HostSize): Setting[] {
  return [
    ["cpu", "cpu.weight", CPU_WEIGHT],
    ["pids", "pids.max", pids],
    ["memory", "memory.max", memoryBytes],
    ["memory", SWAP_FILE_V2, swapBytes],
  ];
}
