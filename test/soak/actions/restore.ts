/** The operator returns a stack's data to its newest backup. */
import { STACKS } from "../site/stacks.js";
import { prepareRestore } from "../site/stored-items.js";
import type { StepKind } from "../step.js";
import { attempt } from "./attempt.js";
import { withOutage } from "./planned-outage.js";

export const restore: StepKind = (choices) => {
  const stack = choices.oneOf(STACKS);
  return {
    title: `restore ${stack.volume}`,
    usualS: 35,
    async run(site) {
      const { contradiction, span, words } = await prepareRestore(site, stack);
      const operation = `restore ${stack.volumeKey}`;
      const { stderr } = await withOutage(site, { refuses: [stack.traffic] }, () =>
        attempt(site, { words, operation, needsRepository: true, contradiction }),
      );
      if (!stderr.includes("no data was changed"))
        site.evidence.restores.push({ ...span, untilMs: Date.now() });
    },
  };
};
