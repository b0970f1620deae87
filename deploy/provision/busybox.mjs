/**
 * Finds a statically linked busybox: the machine's own, or Debian's `busybox-static`, which is
 * kept in a cache rather than installed because it conflicts with the package `busybox`.
 */
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { provideDebianPackages } from "./debian-packages.mjs";

const PACKAGE = "busybox-static";
const PATHS = ["bin/busybox", "usr/bin/busybox"]; // Before and after Debian 13.

// Program headers of a 64-bit little-endian file, elf(5).
const PHOFF_OFFSET = 0x20;
const PHENTSIZE_OFFSET = 0x36;
const PHNUM_OFFSET = 0x38;
const PT_INTERP = 3; // Names the dynamic linker; absent in static programs.

/**
 * Returns the path of a static busybox.
 * @returns {Promise<string>}
 * @throws Error if the machine has none and apt cannot download it
 */
export async function findStaticBusybox() {
  const installed = staticBusyboxIn("/");
  if (installed !== undefined) return installed;
  const fetched = staticBusyboxIn(
    await provideDebianPackages({ name: PACKAGE, packages: [PACKAGE] }),
  );
  if (fetched === undefined) throw new Error(`${PACKAGE} contains no static busybox`);
  return fetched;
}

/**
 * @param {string} root
 * @returns {string | undefined}
 */
function staticBusyboxIn(root) {
  return PATHS.map((path) => join(root, path)).find(isStatic);
}

/**
 * Lists the applets of `busybox`, without busybox itself.
 * @param {string} busybox
 * @returns {string[]}
 */
export function appletsOf(busybox) {
  const { status, stdout, error } = spawnSync(busybox, ["--list"], { encoding: "utf8" });
  if (status !== 0) throw new Error(`${busybox} --list failed`, { cause: error });
  return stdout.split("\n").filter((name) => name !== "" && name !== "busybox");
}

/**
 * @param {string} path
 * @returns {boolean}
 */
function isStatic(path) {
  if (!existsSync(path)) return false;
  const file = readFileSync(path);
  const first = Number(file.readBigUInt64LE(PHOFF_OFFSET));
  const size = file.readUInt16LE(PHENTSIZE_OFFSET);
  const count = file.readUInt16LE(PHNUM_OFFSET);
  const types = Array.from({ length: count }, (_, i) => file.readUInt32LE(first + i * size));
  return !types.includes(PT_INTERP);
}
