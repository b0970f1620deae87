/** The operator moves the uploads to another host. */
import { HOSTS } from "../site/hosts.js";
import { FILES } from "../site/stacks.js";
import type { StepKind } from "../step.js";
import { attempt, withOutage } from "./attempt.js";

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
            const { Copies } = await site.managers.read("GET /skep/v1/volumes/:id", {
              id: FILES.volumeKey,
            });
            const host = Copies.find(({ Role }) => Role === "current")?.Hostname ?? "no host";
            return host === target ? undefined : `the volume is on ${host}`;
          },
        }),
      );
    },
  };
};
