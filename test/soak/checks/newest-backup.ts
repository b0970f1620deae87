/** Restores both volumes, and expects everything that was acknowledged before their backups. */
import type { Site } from "../site/site.js";
import { type Stack, STACKS } from "../site/stacks.js";
import { prepareRestore, readItems } from "../site/stored-items.js";
import type { Check } from "./check.js";
import { lossesIn } from "./stored-data.js";

export const newestBackup: Check = {
  name: "the newest backup restores",
  run: async (site) => (await Promise.all(STACKS.map((stack) => restore(site, stack)))).flat(),
};

async function restore(site: Site, stack: Stack): Promise<string[]> {
  const { evidence, operator } = site;
  const { words } = await prepareRestore(site, stack);
  const { code, stderr } = await operator.run({ words });
  if (code !== 0) return [`the restore of ${stack.volume} has failed: ${stderr.trim()}`];
  if ((await readItems(site, stack)) === undefined)
    return [`the restored ${stack.traffic} cannot be read`];
  return lossesIn(
    evidence.readings.findLast(({ traffic }) => traffic === stack.traffic)!,
    evidence,
  );
}
