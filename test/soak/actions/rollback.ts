/** The operator returns a stack to an earlier release that worked. */
import { readServer } from "../site/servers.js";
import { hasDefect, STACKS } from "../site/stacks.js";
import type { StepKind } from "../step.js";
import { attempt } from "./attempt.js";
import { withOutage } from "./planned-outage.js";

export const rollback: StepKind = (choices) => {
  const stack = choices.oneOf(STACKS);
  const stepsBack = choices.oneOf([1, 1, 2]);
  return {
    title: `roll ${stack.name} back by ${stepsBack}`,
    usualS: 20,
    async run(site) {
      const releases = await site.managers.read("GET /skep/v1/stacks/:id/releases", {
        id: stack.name,
      });
      const working = releases
        .filter(({ Outcome, Source }) => Outcome === "succeeded" && !hasDefect(Source?.Files))
        .toSorted((a, b) => b.Number - a.Number);
      const target = working[stepsBack] ?? working.at(-1)!;
      const image = target.Services.find(({ Name }) => Name === stack.server)?.Image;
      // A former password of the database restarts its members.
      const outage = stack.stopsFirst ? { refuses: [stack.traffic] } : { takesHosts: true };
      await withOutage(site, outage, () =>
        attempt(site, {
          words: ["rollback", "-p", stack.name, String(target.Number)],
          operation: `rollback ${stack.name}`,
          async contradiction() {
            const server = await readServer(site, stack);
            if (server.image !== image) return `${stack.server} has version ${server.version}`;
            return server.unfinishedUpdate;
          },
        }),
      );
    },
  };
};
