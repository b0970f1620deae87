/** The operator drains a host, with or without its volumes, and activates it again. */
import { STUCK_MS } from "../limits.js";
import { ROLES } from "../site/observer.js";
import { holdsWithin, type Site } from "../site/site.js";
import { FILES, NOTES } from "../site/stacks.js";
import { hostOfVolume } from "../site/stored-items.js";
import type { StepKind } from "../step.js";
import { attempt } from "./attempt.js";
import { withOutage } from "./planned-outage.js";

export const drain: StepKind = (choices) => {
  const role = choices.oneOf(ROLES);
  const flag = choices.oneOf(["--wait", "--take-volumes"]);
  return {
    title: `drain the host of the ${role} with ${flag}`,
    usualS: 35,
    async run(site) {
      const { hostOf } = site.observer;
      const host = hostOf[role];
      const refuses = host === hostOf.uploads ? (["uploads"] as const) : [];
      const fromMs = Date.now();
      await withOutage(site, { refuses, takesHosts: true, leaves: [host] }, async () => {
        await attempt(site, {
          words: ["node", "drain", flag, host],
          async contradiction() {
            if (flag === "--take-volumes" && (await hostOfVolume(site, FILES)) === host)
              return "the uploads are still there";
            // The managers have no fresh reports of a host that has a fault.
            if (site.evidence.hadHostFaultSince(fromMs)) return undefined;
            if ((await hostOfVolume(site, NOTES)) === host) return "the notes are still there";
            return runningTaskOn(site, host);
          },
        });
        await activate(site, host);
      });
    },
  };
};

async function runningTaskOn({ managers }: Site, host: string): Promise<string | undefined> {
  const { ID } = await managers.read("GET /nodes/:id", { id: host });
  const task = (await managers.read("GET /tasks")).find(
    ({ NodeID, Status }) => NodeID === ID && Status.State === "running",
  );
  return task && `task ${task.Name ?? task.ID} still runs there`;
}

/** Nothing reminds the operator of a drained host for an hour, so a failed command is repeated. */
export async function activate(site: Site, host: string): Promise<void> {
  const availability = async (): Promise<string | undefined> =>
    (await site.managers.read("GET /nodes/:id", { id: host })).Spec.Availability;
  await holdsWithin(STUCK_MS, async () => {
    const { code } = await attempt(site, {
      words: ["node", "update", "--availability=active", host],
      contradiction: async () =>
        (await availability()) === "active" ? undefined : "it is drained",
    });
    return code === 0;
  });
}
