/** The repository of backups does not answer, just when a backup begins. */
import { isBusy, operationsEnd } from "../actions/attempt.js";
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
      const { lab, operator } = site;
      const backup = { words: ["backup", "run", "--detach", FILES.volume], isQuiet: true };
      await lab.cut(LAPTOP);
      // A backup that has opened the repository waits for it for 15 minutes, so it must end first.
      while (isBusy(await operator.run(backup))) {
        await lab.mend(LAPTOP);
        if (!(await operationsEnd(site, Date.now()))) throw new Error("an operation does not end");
        await lab.cut(LAPTOP);
      }
      return () => lab.mend(LAPTOP);
    },
  });
