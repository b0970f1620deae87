/** Removes the stacks, and compares the hosts with what they were before the first deployment. */
import { MINUTE_MS } from "../../../shared/core/time.js";
import { volumeInventory } from "../../e2e/cluster/leftovers.js";
import { RECOVERY_MS } from "../limits.js";
import { describeOpenFiles, readHostsContent } from "../site/hosts-content.js";
import { findingsAfter, type Site } from "../site/site.js";
import { NOTES_VOLUMES, STACKS } from "../site/stacks.js";
import type { Check } from "./check.js";

/** Idle connections come and go, such as those to the engine. */
const SPARE_DESCRIPTORS = 15;
/** A host looks this often whether its pool is empty. */
const POOL_UPKEEP_MS = MINUTE_MS;

export const leftovers: Check = {
  name: "nothing is left over",
  async run(site) {
    await site.operator.output({ words: ["stack", "rm", ...STACKS.map(({ name }) => name)] });
    const refusals = await findingsAfter(RECOVERY_MS, () => removeNotes(site));
    if (refusals.length > 0) return refusals;
    return findingsAfter(POOL_UPKEEP_MS + RECOVERY_MS, () => leftoversOf(site));
  },
};

/** A pool goes only with its last copy and snapshot. @returns the error, such as for a task that is still stopping */
async function removeNotes({ managers, operator }: Site): Promise<string[]> {
  const copies = await managers.read("GET /skep/v1/volumes");
  const names = copies
    .filter(({ Key = "" }) => NOTES_VOLUMES.includes(Key))
    .toSorted((a, b) => Number(a.Role === "current") - Number(b.Role === "current"))
    .map(({ Name }) => Name);
  if (names.length === 0) return [];
  const { code, stderr } = await operator.run({ words: ["volume", "rm", ...names], isQuiet: true });
  return code === 0 ? [] : [`the notes cannot be removed: ${stderr.trim()}`];
}

async function leftoversOf({ emptyHosts, lab, managers }: Site): Promise<string[]> {
  const services = await managers.read("GET /services");
  if (services.length > 0) return services.map(({ Spec }) => `service ${Spec.Name ?? ""} is left`);
  const { descriptors, inventory } = await readHostsContent(lab);
  const copies = await managers.read("GET /skep/v1/volumes");
  const listed = copies
    .filter(({ Role }) => Role !== "scratch")
    .map(({ Hostname, Name }) => `${Hostname}: volume ${Name}`);
  const volumes = (await volumeInventory(lab)).filter((line) => line.includes("volume"));
  const left = [
    ...inventory.filter((line) => !emptyHosts.inventory.includes(line)),
    ...volumes.filter((line) => !listed.includes(line)),
  ].map((line) => `${line} is left`);
  // The leader has the most, and any host may have become the leader.
  const before = Math.max(...emptyHosts.descriptors.values());
  for (const [host, count] of descriptors) {
    if (count <= before + SPARE_DESCRIPTORS) continue;
    const finding = `skepd on ${host} has ${count} file descriptors, and none had more than ${before}`;
    left.push([`${finding}. They are:`, ...(await describeOpenFiles(lab, host))].join("\n"));
  }
  return left;
}
