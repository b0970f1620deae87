/** The one disk of a host's engine, with the guard that watches it. */
import { GIB } from "../shared/core/bytes.js";
import type { Clock } from "../shared/ports/clock.js";
import { DEFAULT_DISK_LIMITS } from "../worker/disk/core/disk-space.js";
import type { Disks } from "../worker/disk/disks.js";
import { DiskGuard } from "../worker/volumes/disk-guard/disk-guard.js";

export class FakeDisk {
  totalBytes = 4 * GIB;
  freeBytes = 2 * GIB;
  freeInodes = 1_000;
  readonly guard: DiskGuard;
  readonly measure: Disks["measure"];

  constructor(clock: Clock, hostname = "host1") {
    this.measure = (Path) =>
      Promise.resolve({
        Path,
        TotalBytes: this.totalBytes,
        UsedBytes: this.totalBytes - this.freeBytes,
        TotalInodes: 1_000,
        UsedInodes: 1_000 - this.freeInodes,
      });
    this.guard = new DiskGuard({
      engineFolders: () => ["/docker"],
      disks: this,
      limits: DEFAULT_DISK_LIMITS,
      hostname,
      clock,
    });
  }
}
