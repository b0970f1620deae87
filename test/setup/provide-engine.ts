/**
 * Global setup of the end-to-end tests: provides one engine for all of them, or the reason why
 * there is none, and the kind of hosts for laboratories.
 */
import type { TestProject } from "vitest/node";

import { hasApt } from "../../deploy/provision/apt.mjs";
import { installMissing } from "../../deploy/provision/packages.mjs";
import { provideChromium } from "../browser/chromium.js";
import { MIXED_HOSTS } from "../matrix/host-sets.js";
import { provideHosts } from "../matrix/provide-hosts.js";
import { ensureEngine } from "./engine.mjs";

const PROGRAMS = [
  { name: "tmux", files: ["/usr/bin/tmux"] },
  { name: "acl", files: ["/usr/bin/setfacl"] },
  { name: "attr", files: ["/usr/bin/setfattr"] },
  { name: "rsync", files: ["/usr/bin/rsync"] },
  { name: "btrfs-progs", files: ["/usr/bin/btrfs", "/bin/btrfs"] },
  { name: "sqlite3", files: ["/usr/bin/sqlite3"] },
];

/** The value of `inject("engine")` in a test. */
export type ProvidedEngine =
  | { readonly kind: "ready"; readonly socket: string }
  | { readonly kind: "unavailable"; readonly reason: string };

declare module "vitest" {
  export interface ProvidedContext {
    engine: ProvidedEngine;
  }
}

export async function setup(project: TestProject): Promise<() => Promise<void>> {
  if (process.env["SKEP_TEST_HOSTS"] === "mixed") await provideHosts(project, MIXED_HOSTS);
  await providePrograms(project);
  const engine = await ensureEngine({
    log: (line) => {
      console.log(`engine: ${line}`);
    },
  });
  if (engine.kind === "unavailable") {
    project.provide("engine", engine);
    return () => Promise.resolve();
  }
  project.provide("engine", { kind: "ready", socket: engine.socket });
  return () => engine.stop();
}

/**
 * Installs them outside of the time limits of tests. The gate has no tests of pages, and
 * elsewhere than in CI, they install Chromium themselves.
 */
async function providePrograms({ name }: TestProject): Promise<void> {
  if (process.getuid?.() !== 0 || !hasApt()) return;
  try {
    await installMissing(PROGRAMS, console.log);
    if (["release", "nightly"].includes(name) && process.env["CI"] === "true")
      await provideChromium();
  } catch (error) {
    console.log((error as Error).message);
  }
}
