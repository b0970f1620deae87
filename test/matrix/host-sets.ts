/** The kinds of hosts on which tests run. */
import type { HostSettings } from "../../deploy/lab/host-settings.js";

/**
 * For `npm run test:nightly -- engines`: `vitest.matrix.config.ts` names the tests of each. Engine
 * and system programs of a release go together; the others use this machine's.
 */
export const HOST_SETS = {
  "debian-11": { engine: "20.10.5" },
  "debian-12": { engine: "20.10", data: "ext4" },
  "debian-13": { engine: "26.1", data: "xfs" },
  newest: { engine: "newest" },
  containerd: { engine: "newest", imageStore: "containerd" },
  ufw: { firewall: "ufw" },
  drop: { firewall: "drop" },
} as const satisfies Readonly<Record<string, Partial<HostSettings>>>;

/** For all tests with `SKEP_TEST_HOSTS=mixed`, which all tiers with laboratories set: two engines in one cluster. */
export const MIXED_HOSTS: Partial<HostSettings> = { engine: "mixed" };

export type HostSet = keyof typeof HOST_SETS;

declare module "vitest" {
  export interface ProvidedContext {
    /** Absent: hosts have this machine's programs. */
    hosts:
      | { readonly kind: "ready"; readonly settings: Partial<HostSettings> }
      | { readonly kind: "unavailable"; readonly reason: string };
  }
}
