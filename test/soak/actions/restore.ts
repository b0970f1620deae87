/** The operator returns a stack's data to its newest backup. */
import { STACKS } from "../site/stacks.js";
import { prepareRestore, readItems } from "../site/stored-items.js";
import type { StepKind } from "../step.js";
import { attempt, withOutage } from "./attempt.js";

export const restore: StepKind = (choices) => {
  const stack = choices.oneOf(STACKS);
  return {
    title: `restore ${stack.volume}`,
    usualS: 35,
    async run(site) {
      const { laterItem = "", span, words } = await prepareRestore(site, stack);
      await withOutage(site, { refuses: [stack.traffic] }, () =>
        attempt(site, {
          words,
          operation: `restore ${stack.volumeKey}`,
          async contradiction() {
            const isStillThere =
              laterItem !== "" && (await readItems(site, stack))?.includes(laterItem);
            return isStillThere === true ? `the later item ${laterItem} is still there` : undefined;
          },
        }),
      );
      span.untilMs = Date.now();
    },
  };
};
