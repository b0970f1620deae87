// The monitor on this machine's file systems. A link stands for a mount, which would need root.
import { existsSync, mkdirSync, rmSync, statSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, test } from "vitest";

import { silentLogger } from "../../shared/ports/logger.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { ProjectFolder } from "../../test/project-folder.js";
import { describeIf } from "../../test/setup/requirements.js";
import { DiskMonitor } from "./disk-monitor.js";
import { hostDisks } from "./disks.js";
import { StoredMap } from "./stored-map.js";

const OTHER_DISK = "/dev/shm";
const hasOtherDisk = existsSync(OTHER_DISK) && statSync(OTHER_DISK).dev !== statSync(tmpdir()).dev;

describeIf("a second disk", hasOtherDisk ? undefined : `it needs ${OTHER_DISK}`, () => {
  test("is not measured after it was unmounted, when its folder is on the first disk", async () => {
    using engine = new ProjectFolder({});
    const volumes = join(engine.path, "volumes");
    mkdirSync(engine.path, { recursive: true });
    symlinkSync(OTHER_DISK, volumes);
    const monitor = new DiskMonitor({
      engineFolders: () => [engine.path],
      dataDir: engine.path,
      disks: hostDisks,
      limits: { cleanAbove: 85, fullAbove: 95 },
      cleaners: [],
      states: new StoredMap(join(engine.path, "disks.json"), silentLogger),
      onChange: () => undefined,
      clock: new ManualClock(),
      logger: silentLogger,
    });
    const measured = async () => (await monitor.readUsage()).map(({ Path }) => Path).sort();
    expect(await measured()).toEqual([engine.path, volumes]);

    rmSync(volumes);
    mkdirSync(volumes);
    expect(await measured()).toEqual([engine.path]);
  });
});
