/** The operator moves the uploads to another host. */
import { HOSTS } from "../site/hosts.js";
import { FILES } from "../site/stacks.js";
import { hostOfUploads } from "../site/stored-items.js";
import type { StepKind } from "../step.js";
import { attempt } from "./attempt.js";
import { withOutage } from "./planned-outage.js";

export const moveVolume: StepKind = (choices) => {
  const which = choices.oneOf([0, 1]);
  return {
    title: "move the uploads",
    usualS: 25,
    async run(site) {
      const target = HOSTS.filter((host) => host !== site.observer.hostOf.uploads)[which]!;
      await withOutage(site, { refuses: ["uploads"] }, () =>
        attempt(site, {
          words: ["volume", "move", "--stop", `--to=${target}`, FILES.volume],
          operation: `move ${FILES.volumeKey}`,
          async contradiction() {
            const host = await hostOfUploads(site);
            return host === target ? undefined : `the volume is on ${host}`;
          },
        }),
      );
    },
  };
};
