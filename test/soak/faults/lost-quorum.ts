/** Only the standby's `skepd` runs, so it alone renews the lease, and the primary's renewer asks without its daemon. */
import { HOSTS } from "../site/hosts.js";
import type { StepKind } from "../step.js";
import { faultStep } from "./fault.js";
import { SKEPD_TOLERATED_S } from "./killed-daemon.js";

const othersThan = (host: string): string[] => HOSTS.filter((other) => other !== host);

export const lostQuorum: StepKind = (choices) =>
  faultStep(choices, {
    title: "skepd is killed everywhere but on HOST",
    role: "standby",
    // This outlasts a lease, and no node is down yet.
    lengthS: choices.between(10, 20),
    absent: othersThan,
    absence: "managers",
    refuses: "failover",
    keepsContainers: true,
    stopsSkepd: true,
    toleratedS: SKEPD_TOLERATED_S,
    async begin({ hosts }, host) {
      await Promise.all(othersThan(host).map((other) => hosts.kill(other, "skepd")));
      return () => Promise.all(othersThan(host).map((other) => hosts.start(other, "skepd")));
    },
  });
