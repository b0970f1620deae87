/**
 * Remembers which cgroups the pool's helper may have frozen. `skepd` thaws them if the helper dies, and the next
 * `skepd` does if both have died. The calls are synchronous, because Node's threads may all be waiting for the disk.
 */
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { CGROUPS } from "./pool-helper.js";

export class FreezeRecord {
  readonly #path: string;

  /** @param path a file in memory, because a reboot ends each freeze */
  constructor(path: string) {
    this.#path = path;
  }

  /** @param cgroups each is a path from `/sys/fs/cgroup` */
  begin(cgroups: readonly string[]): void {
    writeFileSync(this.#path, cgroups.join("\n"));
  }

  /** Call this only when the helper has answered. Otherwise it may still freeze. */
  end(): void {
    rmSync(this.#path, { force: true });
  }

  thaw(): void {
    if (!existsSync(this.#path)) return;
    const cgroups = readFileSync(this.#path, "utf8").split("\n");
    for (const cgroup of cgroups.filter((path) => path !== "")) {
      writeIfExists(join(CGROUPS, cgroup, "freezer.state"), "THAWED");
      writeIfExists(join(CGROUPS, cgroup, "cgroup.freeze"), "0");
    }
  }
}

function writeIfExists(path: string, text: string): void {
  try {
    writeFileSync(path, text, { flag: "r+" });
  } catch (error) {
    if (!["ENOENT", "ENODEV"].includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
  }
}
