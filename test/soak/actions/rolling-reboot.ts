/** The operator drains and reboots hosts, one after the other. */
import { HOSTS } from "../site/hosts.js";
import type { Site } from "../site/site.js";
import { FILES } from "../site/stacks.js";
import type { StepKind } from "../step.js";
import { attempt } from "./attempt.js";
import { activate } from "./drain.js";
import { withOutage } from "./planned-outage.js";

export const rollingReboot: StepKind = (choices) => {
  // A reboot of all hosts takes half of a storm, so it is the rare case.
  const hosts = choices.oneOf([HOSTS, HOSTS.slice(1), ...HOSTS.map((host) => [host])]);
  return {
    title: `drain and reboot ${hosts.join(", ")}`,
    usualS: 45 * hosts.length,
    run(site) {
      const refuses = hosts.includes(site.observer.hostOf.uploads) ? [FILES.traffic] : [];
      return withOutage(site, { refuses, takesHosts: true, leaves: hosts }, () =>
        reboot(site, hosts),
      );
    },
  };
};

async function reboot(site: Site, hosts: readonly string[]): Promise<void> {
  const { askedToReboot } = site.hosts;
  const before = askedToReboot.length;
  const { code } = await attempt(site, {
    words: ["cluster", "reboot", "--yes", "--start-over", ...hosts],
    contradiction() {
      const rebooted = askedToReboot.slice(before).toSorted();
      return String(rebooted) === String(hosts) ? undefined : `it has rebooted ${String(rebooted)}`;
    },
  });
  if (code === 0) return;
  // The command leaves the host drained at which it has stopped.
  for (const { Description, Spec } of await site.managers.read("GET /nodes"))
    if (Spec.Availability !== "active") await activate(site, Description.Hostname ?? "");
}
