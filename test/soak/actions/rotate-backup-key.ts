/** The operator replaces the key with which the nodes open the repository. */
import type { StepKind } from "../step.js";
import { attempt } from "./attempt.js";

export const rotateBackupKey: StepKind = () => ({
  title: "rotate the key of the repository",
  usualS: 15,
  async run(site) {
    await attempt(site, { words: ["backup", "rotate-key"], contradiction: () => undefined });
  },
});
