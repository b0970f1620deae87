/** The command of another action is killed, and the cluster has to end its operation alone. */
import { SECOND_MS } from "../../../shared/core/time.js";
import { FILES, NOTES } from "../site/stacks.js";
import type { StepKind } from "../step.js";
import { backup } from "./backup.js";
import { badRelease } from "./bad-release.js";
import { drain } from "./drain.js";
import { goodRelease } from "./good-release.js";
import { moveVolume } from "./move-volume.js";
import { restore } from "./restore.js";

export const killedClient: StepKind = (choices) => {
  const move = moveVolume(choices.oneOf([FILES, NOTES]));
  const kind = choices.oneOf([goodRelease, badRelease, move, drain, backup, restore]);
  const step = kind(choices);
  const afterS = choices.between(2, Math.ceil(step.usualS / 2));
  return {
    ...step,
    title: `${step.title}, and kill the command after ${afterS} s`,
    run(site) {
      site.operator.killNextCommandAfter(afterS * SECOND_MS);
      return step.run(site);
    },
  };
};
