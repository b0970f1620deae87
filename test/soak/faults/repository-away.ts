/** The repository of backups does not answer, just when a backup begins. */
import { LAPTOP } from "../site/site.js";
import { FILES } from "../site/stacks.js";
import type { StepKind } from "../step.js";
import { faultStep } from "./fault.js";

export const repositoryAway: StepKind = (choices) =>
  faultStep(choices, {
    title: "the repository is away",
    absent: () => [],
    refuses: "nobody",
    async begin({ lab, operator }) {
      await lab.cut(LAPTOP);
      await operator.run({ words: ["backup", "run", "--detach", FILES.volume], isQuiet: true });
      return () => lab.mend(LAPTOP);
    },
  });
