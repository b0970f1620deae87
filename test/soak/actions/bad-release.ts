/** The operator deploys a version with a defect that shows before the version gets a visitor. */
import { readServer } from "../site/servers.js";
import type { Site } from "../site/site.js";
import { deployWords, FILES, NOTES, SHOP } from "../site/stacks.js";
import { readItems } from "../site/stored-items.js";
import type { StepKind } from "../step.js";
import { attempt } from "./attempt.js";
import { correctRelease } from "./good-release.js";
import { withOutage } from "./planned-outage.js";

export const badRelease: StepKind = (choices) => {
  const [stack, defect] = choices.oneOf([
    [SHOP, "crash"],
    [SHOP, "server-errors"],
    [SHOP, "failing-migration"],
    [FILES, "crash"],
    [NOTES, "spoiled-data"],
  ]);
  const version = `${choices.number}-${defect}`;
  return {
    title: `deploy version ${version} of ${stack.name}`,
    usualS: 30,
    async run(site) {
      const fromMs = Date.now();
      await withOutage(site, { refuses: stack.stopsFirst ? [stack.traffic] : [] }, async () => {
        await attempt(site, {
          words: deployWords(stack, defect),
          variables: { VERSION: version },
          shouldFail: true,
          contradiction: () => "that version cannot work",
        });
        if ((await readServer(site, stack)).version !== version) return;
        // A release that fails while a host is lost may stay, and the operator then corrects it.
        if (!site.evidence.hadHostFaultSince(fromMs))
          site.evidence.wrongResults.push(`version ${version} was not undone, without a fault`);
        await correctRelease(site, stack, choices.number);
      });
      if (stack === NOTES) await expectFormerData(site, version, fromMs);
    },
  };
};

/** A fault may fail the snapshot or its restore, or cause a takeover. The data then stays. */
async function expectFormerData(site: Site, version: string, fromMs: number): Promise<void> {
  const { drafts = [], items } = await readItems(site, NOTES);
  if ([...drafts, ...items].includes(version) && !site.evidence.hadHostFaultSince(fromMs))
    site.evidence.wrongResults.push(`the undo of version ${version} has left what it wrote`);
}
