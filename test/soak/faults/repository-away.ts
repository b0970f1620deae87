/** The repository of backups does not answer. */
import { LAPTOP } from "../site/site.js";
import type { StepKind } from "../step.js";
import { faultStep } from "./fault.js";

export const repositoryAway: StepKind = (choices) =>
  faultStep(choices, {
    title: "the repository is away",
    absent: () => [],
    refuses: "nobody",
    async begin({ lab }) {
      await lab.cut(LAPTOP);
      return () => lab.mend(LAPTOP);
    },
  });
