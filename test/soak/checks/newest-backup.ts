/** Restores the volumes of each stack, and expects everything that was acknowledged before their backups. */
import { runWhenFree } from "../actions/attempt.js";
import { CALM_MS } from "../calm.js";
import { RECOVERY_MS } from "../limits.js";
import { holdsWithin, type Site } from "../site/site.js";
import { type Stack, STACKS } from "../site/stacks.js";
import { prepareRestore } from "../site/stored-items.js";
import type { Check } from "./check.js";
import { lossesIn } from "./stored-data.js";

export const newestBackup: Check = {
  name: "the newest backup restores",
  run: async (site) => (await Promise.all(STACKS.map((stack) => restore(site, stack)))).flat(),
};

async function restore(site: Site, stack: Stack): Promise<string[]> {
  const { evidence } = site;
  if (!(await getsBackupInCalm(site, stack))) return [`${stack.volume} got no backup in the calm`];
  const { contradiction, span, words } = await prepareRestore(site, stack);
  const { code, stderr } = await runWhenFree(site, { words });
  if (code !== 0) return [`the restore of ${stack.volume} has failed: ${stderr.trim()}`];
  evidence.restores.push(span);
  const fact = await contradiction();
  if (fact !== undefined) return [`${stack.volume} was restored, but ${fact}`];
  const restored = evidence.readings.findLast(({ traffic }) => traffic === stack.traffic)!;
  return lossesIn(restored, evidence);
}

/** The schedule begins one backup in each calm. The last fault may fail it, so this also waits for the next one. */
function getsBackupInCalm({ evidence, managers }: Site, stack: Stack): Promise<boolean> {
  return holdsWithin(CALM_MS + RECOVERY_MS, async () => {
    const { LastBackup } = await managers.read("GET /skep/v1/volumes/:id", { id: stack.volumeKey });
    return LastBackup !== undefined && Date.parse(LastBackup.Time) >= evidence.calmBeganMs;
  });
}
