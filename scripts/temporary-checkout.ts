/**
 * Test fixture for these scripts: a small checkout with the tools and configuration of this one,
 * with only those sources that these need.
 */
import { spawnSync, type SpawnSyncReturns } from "node:child_process";
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

import { onTestFinished } from "vitest";

const ROOT = fileURLToPath(new URL("..", import.meta.url));

const TOOLING = [
  ".gitignore",
  ".oxfmtrc.json",
  ".oxlintrc.json",
  "deploy/config/skepd.yaml",
  "deploy/debian",
  "deploy/recipes",
  "package-lock.json",
  "package.json",
  "proto",
  "scripts",
  "shared/rpc/proto-files.mjs",
  "tsconfig.build.json",
  "tsconfig.core.json",
  "tsconfig.json",
  "worker/volumes/mounts/merge-settings.sh",
  "worker/volumes/pool/pool.sh",
];

export interface Checkout {
  readonly root: string;
  write(path: string, text: string): void;
  run(command: string, ...args: readonly string[]): SpawnSyncReturns<string>;
}

/** The checkout is removed when the test ends. */
export function temporaryCheckout(): Checkout {
  const root = mkdtempSync(join(tmpdir(), "skep-checkout-"));
  onTestFinished(() => {
    rmSync(root, { recursive: true });
  });
  for (const name of TOOLING) cpSync(join(ROOT, name), join(root, name), { recursive: true });
  linkPackages(root);
  return {
    root,
    write: (path, text) => {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      writeFileSync(join(root, path), text);
    },
    run: (command, ...args) =>
      spawnSync(command, args, { cwd: root, encoding: "utf8", env: environment() }),
  };
}

/** Links each package separately, so that caches in node_modules are not shared. */
function linkPackages(root: string): void {
  mkdirSync(join(root, "node_modules"));
  for (const name of readdirSync(join(ROOT, "node_modules")).filter((entry) => entry !== ".cache"))
    symlinkSync(join(ROOT, "node_modules", name), join(root, "node_modules", name));
}

/**
 * Without the variables that git sets for hooks: tests started by a hook must not use the index of
 * this checkout.
 */
function environment(): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^GIT_/.test(name)));
}
