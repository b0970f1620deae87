/** The operator drains and reboots one host after the other. */
import { HOSTS } from "../site/hosts.js";
import type { StepKind } from "../step.js";
import { attempt, withOutage } from "./attempt.js";
import { activate } from "./drain.js";

export const rollingReboot: StepKind = () => ({
  title: "reboot all hosts in turn",
  usualS: 130,
  async run(site) {
    const { hosts, managers } = site;
    const before = hosts.askedToReboot.length;
    await withOutage(site, { refuses: ["uploads"], takesHost: true }, async () => {
      const { code } = await attempt(site, {
        words: ["cluster", "reboot", "--yes", "--start-over"],
        contradiction() {
          const rebooted = hosts.askedToReboot.slice(before).toSorted();
          if (String(rebooted) === String(HOSTS)) return undefined;
          return `it has rebooted ${rebooted.join(", ")}`;
        },
      });
      if (code === 0) return;
      // The command leaves the host drained at which it has stopped.
      for (const { Description, Spec } of await managers.read("GET /nodes"))
        if (Spec.Availability !== "active") await activate(site, Description.Hostname ?? "");
    });
  },
});
