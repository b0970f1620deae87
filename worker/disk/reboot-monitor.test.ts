import { mkdtemp, rm, utimes, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { silentLogger } from "../../shared/ports/logger.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { RebootMonitor } from "./reboot-monitor.js";
import { StoredMap } from "./stored-map.js";

test("a reboot is due since the first upgrade of this boot, also after a restart", async () => {
  const folder = await mkdtemp(join(tmpdir(), "skep-reboot-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  const files = { required: join(folder, "required"), bootId: join(folder, "boot") };
  const upgradeOn = async (day: string): Promise<void> => {
    await writeFile(files.required, "");
    await utimes(files.required, new Date(day), new Date(day));
  };
  const dueDay = async (): Promise<string | undefined> => {
    const earliest = new StoredMap<number>(join(folder, "due.json"), silentLogger);
    const clock = new ManualClock();
    const monitor = new RebootMonitor({ earliest, files, clock, onChange: () => undefined });
    await monitor.check();
    return monitor.dueSince?.slice(0, 10);
  };

  await writeFile(files.bootId, "first");
  await upgradeOn("2020-01-01");
  expect(await dueDay()).toBe("2020-01-01");
  await upgradeOn("2020-01-05");
  expect(await dueDay()).toBe("2020-01-01");

  await writeFile(files.bootId, "second");
  expect(await dueDay()).toBe("2020-01-05");

  await rm(files.required);
  expect(await dueDay()).toBeUndefined();
  await upgradeOn("2020-01-09");
  expect(await dueDay()).toBe("2020-01-09");
});
