/** The packages of the lock file that npm has installed on this kind of machine. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { ROOT } from "../../deploy/package/package-error.js";

export interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly engines?: { readonly node?: string };
}

export interface InstalledPackage {
  /** Relative to the repository. */
  readonly folder: string;
  readonly manifest: Manifest;
  readonly locked: Omit<Manifest, "name">;
}

export function installedPackages(): InstalledPackage[] {
  const lock = readFileSync(join(ROOT, "package-lock.json"), "utf8");
  const { packages } = JSON.parse(lock) as { packages: Record<string, Manifest> };
  return Object.entries(packages)
    .filter(([folder]) => folder !== "" && existsSync(join(ROOT, folder, "package.json")))
    .map(([folder, locked]) => ({ folder, locked, manifest: manifestIn(folder) }));
}

export function manifestIn(folder: string): Manifest {
  return JSON.parse(readFileSync(join(ROOT, folder, "package.json"), "utf8")) as Manifest;
}
