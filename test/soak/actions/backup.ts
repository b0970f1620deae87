/** The operator takes a backup of a stack's volume. */
import { STACKS } from "../site/stacks.js";
import type { StepKind } from "../step.js";
import { attempt } from "./attempt.js";

export const backup: StepKind = (choices) => {
  const { volume, volumeKey } = choices.oneOf(STACKS);
  return {
    title: `back up ${volume}`,
    usualS: 12,
    async run(site) {
      const newest = async (): Promise<string | undefined> =>
        (await site.managers.read("GET /skep/v1/volumes/:id", { id: volumeKey })).LastBackup?.ID;
      const before = await newest();
      await attempt(site, {
        words: ["backup", "run", volume],
        needsRepository: true,
        operation: `backup ${volumeKey}`,
        contradiction: async () =>
          (await newest()) === before ? "the volume has no new backup" : undefined,
      });
    },
  };
};
