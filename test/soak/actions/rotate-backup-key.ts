/** The operator replaces the key with which the nodes open the repository. */
import type { Site } from "../site/site.js";
import type { StepKind } from "../step.js";
import { attempt } from "./attempt.js";

export const rotateBackupKey: StepKind = () => ({
  title: "rotate the key of the repository",
  usualS: 15,
  async run(site) {
    const before = await keysOf(site);
    await attempt(site, {
      words: ["backup", "rotate-key"],
      needsRepository: true,
      async contradiction() {
        const kept = (await keysOf(site)).filter((id) => before.includes(id));
        // The user's own key stays.
        return kept.length === 1 ? undefined : `the repository has ${kept.length} former keys`;
      },
    });
  },
});

async function keysOf({ restic }: Site): Promise<string[]> {
  return (await restic("list keys --no-lock")).split("\n");
}
