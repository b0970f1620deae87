/** The operator moves a stack's volumes to another host. For the notes, that is their standby or the third host. */
import { HOSTS } from "../site/hosts.js";
import { NOTES, type Stack } from "../site/stacks.js";
import { hostOfVolume } from "../site/stored-items.js";
import type { StepKind } from "../step.js";
import { attempt } from "./attempt.js";
import { withOutage } from "./planned-outage.js";

export function moveVolume(stack: Stack): StepKind {
  const hasStandby = stack === NOTES;
  const outage = hasStandby ? { leaves: HOSTS } : { refuses: [stack.traffic] };
  const flags = hasStandby ? [] : ["--stop"];
  return (choices) => {
    const which = choices.oneOf([0, 1]);
    return {
      title: `move the ${stack.traffic}`,
      usualS: hasStandby ? 15 : 25,
      async run(site) {
        const source = await hostOfVolume(site, stack);
        const target = HOSTS.filter((host) => host !== source)[which]!;
        await withOutage(site, outage, () =>
          attempt(site, {
            words: ["volume", "move", ...flags, `--to=${target}`, stack.volume],
            operation: `move ${stack.volumeKey}`,
            async contradiction() {
              const host = await hostOfVolume(site, stack);
              return host === target ? undefined : `the volume is on ${host}`;
            },
          }),
        );
      },
    };
  };
}
