import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { poolUnavailableReason } from "./pool-support.js";

const BASE = { "sbin/losetup": "", "usr/bin/find": "", "proc/filesystems": "\text4\n" };
const INSTALLED = { ...BASE, "usr/bin/btrfs": "", "usr/sbin/mkfs.btrfs": "" };
const LIST = "run/tmpfiles.d/static-nodes.conf";

test.each([
  ["without btrfs-progs", BASE, "install btrfs-progs"],
  [
    "whose kernel has btrfs",
    { ...INSTALLED, "proc/filesystems": "\tbtrfs\n", [LIST]: "x" },
    "none",
  ],
  ["that can load the module", { ...INSTALLED, [LIST]: "c! /dev/btrfs-control 0600" }, "none"],
  ["that has no module", { ...INSTALLED, [LIST]: "c! /dev/fuse 0600" }, "kernel has no btrfs"],
  ["that does not list its modules", INSTALLED, "none"],
])("a host %s", (_name, files, reason) => {
  const root = mkdtempSync(join(tmpdir(), "skep-support-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  expect(poolUnavailableReason(root, 0) ?? "none").toContain(reason);
});
