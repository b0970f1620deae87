/** The running site, as steps and checks use it. */
import { setTimeout as sleep } from "node:timers/promises";

import type { Laboratory } from "../../../deploy/lab/laboratory.js";
import { SECOND_MS } from "../../../shared/core/time.js";
import type { Evidence } from "../evidence.js";
import type { Hosts } from "./hosts.js";
import type { Managers } from "./managers.js";
import type { Observer } from "./observer.js";
import type { Operator } from "./operator.js";

/** This host is in no cluster. It has the operator's Docker, and the repository of backups. */
export const LAPTOP = "host4";

export interface Site {
  readonly lab: Laboratory;
  readonly hosts: Hosts;
  readonly managers: Managers;
  readonly observer: Observer;
  readonly operator: Operator;
  readonly evidence: Evidence;
  /** The address and the flags for `skep backup archive`. */
  readonly archive: readonly string[];
  /** Runs plain restic on the repository, with the user's password. @returns its output */
  readonly restic: (words: string) => Promise<string>;
  /** What each host had before anything was deployed. */
  readonly emptyHosts: HostsContent;
}

export interface HostsContent {
  /** One line for each container, device, address, route, rule, mount, file of a pool and renewer. */
  readonly inventory: readonly string[];
  /** The number of file descriptors of each host's `skepd`. */
  readonly descriptors: ReadonlyMap<string, number>;
}

/** @returns whether the condition held in time */
export async function holdsWithin(
  limitMs: number,
  condition: () => boolean | Promise<boolean>,
): Promise<boolean> {
  const untilMs = Date.now() + limitMs;
  while (!(await condition())) {
    if (Date.now() > untilMs) return false;
    await sleep(SECOND_MS);
  }
  return true;
}

/** @returns the last findings, which are none if they have ended in time */
export async function findingsAfter(
  limitMs: number,
  find: () => Promise<readonly string[]>,
): Promise<readonly string[]> {
  let findings: readonly string[] = [];
  await holdsWithin(limitMs, async () => {
    findings = await find().catch((error: unknown) => [String(error)]);
    return findings.length === 0;
  });
  return findings;
}
