/** The files of a release tell whether it has a defect. */
import { hasDefect, STACKS } from "../site/stacks.js";
import type { Check } from "./check.js";

export const goodReleases: Check = {
  name: "no good release was undone",
  async run({ managers }) {
    const findings: string[] = [];
    for (const { name } of STACKS) {
      const releases = await managers.read("GET /skep/v1/stacks/:id/releases", { id: name });
      for (const { Message = "", Number, Source } of releases)
        if (!hasDefect(Source?.Files) && releases.some(({ UndoOf }) => UndoOf === Number))
          findings.push(`release ${Number} of ${name} was undone: ${Message}`);
    }
    return findings;
  },
};
