/** The repository of backups does not answer, just when a backup begins. */
import { runWhenFree } from "../actions/attempt.js";
import { LAPTOP } from "../site/site.js";
import { FILES } from "../site/stacks.js";
import type { StepKind } from "../step.js";
import { faultStep } from "./fault.js";

export const repositoryAway: StepKind = (choices) =>
  faultStep(choices, {
    title: "the repository is away",
    absent: () => [],
    refuses: "nobody",
    problem: () => "backup.repository repository",
    // A backup tries for a minute to open the repository.
    showsAfterS: 60,
    async begin(site) {
      await site.lab.cut(LAPTOP);
      await runWhenFree(site, {
        words: ["backup", "run", "--detach", FILES.volume],
        isQuiet: true,
      });
      return () => site.lab.mend(LAPTOP);
    },
  });
