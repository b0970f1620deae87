/** The operator changes the number of the shop's servers. */
import { SHOP } from "../site/stacks.js";
import type { StepKind } from "../step.js";
import { attempt } from "./attempt.js";

export const scale: StepKind = (choices) => {
  const replicas = choices.oneOf([2, 4, 5]);
  return {
    title: `scale ${SHOP.server} to ${replicas}`,
    usualS: 12,
    async run(site) {
      const fromMs = Date.now();
      await attempt(site, {
        words: ["service", "scale", `${SHOP.server}=${replicas}`],
        async contradiction() {
          const { ID } = await site.managers.read("GET /services/:id", { id: SHOP.server });
          const hadFault = site.evidence.hadHostFaultSince(fromMs);
          const slots = (await site.managers.read("GET /tasks"))
            .filter(({ DesiredState, ServiceID }) => ServiceID === ID && DesiredState === "running")
            .filter(({ Status }) => Status.State === "running" || hadFault)
            .map(({ Slot }) => Slot);
          const { size } = new Set(slots);
          return size === replicas ? undefined : `it has ${size} replicas`;
        },
      });
    },
  };
};
