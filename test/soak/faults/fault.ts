/** What all faults have in common: their host, their length, and what they excuse. */
import { setTimeout as sleep } from "node:timers/promises";

import { SECOND_MS } from "../../../shared/core/time.js";
import { type Absence, type HostFault, type Span, TRAFFIC, withFailover } from "../evidence.js";
import { FAILOVER_MS, NOTICE_MS, RECOVERY_MS, TAKEOVER_MS } from "../limits.js";
import { firstDownMs } from "../site/down-times.js";
import { HOSTS } from "../site/hosts.js";
import { nameOf, type Role, ROLES } from "../site/observer.js";
import { holdsWithin, type Site } from "../site/site.js";
import type { Choices, Step } from "../step.js";
import { clockOf, secondsOf } from "../timeline.js";

export interface Fault {
  readonly title: string;
  /** The role of the chosen host. By default the seed chooses it. */
  readonly role?: Role | undefined;
  /** By default the seed chooses the length too. */
  readonly lengthS?: number;
  /** The hosts that cannot do their part meanwhile. The default is the chosen one. */
  absent?(host: string): readonly string[];
  /** The default is `fault`. */
  readonly absence?: Absence["cause"];
  /**
   * `failover`: visitors are refused only just after its start and its end. `some`: those who reach
   * the wrong host are refused while it lasts. `all`: Skep promises nothing.
   */
  readonly refuses: "nobody" | "failover" | "some" | "all";
  /** The containers of its host go on, also when the node is down. */
  readonly keepsContainers?: true;
  /** The containers of its host are out of reach, and still run when it ends. */
  readonly hidesContainers?: true;
  /** A primary on its host still runs, cannot write, and hands over by itself. */
  readonly stopsWrites?: true;
  /** By default they go on if the containers do, and are lost otherwise. */
  readonly tasks?: HostFault["tasks"];
  readonly stopsSkepd?: HostFault["stopsSkepd"];
  /** If it ends within this time, its node must not count as down, and so keeps its tasks. */
  readonly toleratedS?: number;
  /** The problem that it opens if it lasts, as `KIND SUBJECT`. Without one, it never lasts. */
  problem?(host: string): string;
  /** Skep cannot know of it any sooner, so the time for its problem counts from then. */
  readonly showsAfterS?: number;
  /** @returns the function that ends it */
  begin(site: Site, host: string): Promise<() => unknown>;
}

/** A number is a time in milliseconds. */
type Length = number | "lasting";

const USUAL_NOTICE_S = 40;
const USUAL_RECOVERY_S = 15;

export const nodeIsDown = (host: string): string => `node.down ${host}`;

/** Chooses a host by its role, and a length. A fault that lasts ends as soon as it is a problem. */
export function faultStep(choices: Choices, fault: Fault): Step {
  const role = fault.role ?? choices.oneOf([...ROLES, "any"]);
  const anyHost = choices.oneOf(HOSTS);
  const lasts = choices.between(1, 4) === 1 && fault.problem !== undefined;
  const lengthS = fault.lengthS ?? choices.oneOf([choices.between(1, 5), choices.between(6, 25)]);
  const place = role === "any" ? anyHost : `the host of the ${role}`;
  const length = lasts ? "until it is a problem" : `for ${lengthS} s`;
  return {
    title: `${fault.title.replace("HOST", place)}, ${length}`,
    usualS: (lasts ? (fault.showsAfterS ?? 0) + USUAL_NOTICE_S : lengthS) + USUAL_RECOVERY_S,
    run(site) {
      const host = role === "any" ? anyHost : site.observer.hostOf[role];
      return inject(site, fault, host, lasts ? "lasting" : lengthS * SECOND_MS);
    },
  };
}

async function inject(site: Site, fault: Fault, host: string, length: Length): Promise<void> {
  const { evidence, hosts, lab, observer } = site;
  const absent = fault.absent?.(host) ?? [host];
  const title = fault.title.replace("HOST", host);
  const span = { hosts: absent, fromMs: Date.now(), untilMs: Infinity };
  evidence.faults.push(span);
  const wasWhole = absent.every((name) => observer.wholeHosts.includes(name));
  const hadPrimary = absent.includes(observer.hostOf.primary);
  const hadAllServers =
    absent.includes(host) && observer.serverHosts.every((name) => name === host);
  const hadUploads = absent.includes(observer.hostOf.uploads);

  const [start, end] = await hosts.alone(absent, async () => {
    const startMs = Date.now();
    evidence.note("fault", title);
    const finish = await fault.begin(site, host);
    const begun: Span = { fromMs: startMs, untilMs: Date.now() };
    if (length === "lasting") await lastUntilProblem(site, fault, host);
    else await sleep(length);
    const endMs = Date.now();
    await finish();
    evidence.note("fault", `ended: ${title}`);
    return [begun, { fromMs: endMs, untilMs: Date.now() }];
  });
  const whole = { fromMs: start.fromMs, untilMs: end.untilMs };
  await awaitRecovery(site, absent);
  span.untilMs = Date.now();
  const downMs = await firstDownMs(lab, absent, whole);
  if (downMs !== undefined)
    evidence.note("cluster", `the first node of that fault was down at ${clockOf(downMs)}`);
  const { absence: cause = "fault", tasks = fault.keepsContainers ? "go on" : "lost" } = fault;
  for (const name of absent) evidence.absences.push({ ...span, cause, host: name });
  const effects = { tasks, stopsSkepd: fault.stopsSkepd ?? false, downMs, endingMs: end.fromMs };
  if (absent.length > 0)
    evidence.hostFaults.push({ ...whole, ...effects, hosts: absent, recoveredMs: span.untilMs });

  const lengthMs = whole.untilMs - whole.fromMs;
  const isTolerated = lengthMs < (fault.toleratedS ?? 0) * SECOND_MS;
  // The lease of the notes outlasts a daemon that is back soon.
  const refused = TRAFFIC.filter((traffic) => traffic !== "notes" || !isTolerated);
  if (fault.refuses === "failover")
    for (const change of [start, end]) evidence.excuse(refused, "some", withFailover(change));
  else if (fault.refuses !== "nobody") evidence.excuse(TRAFFIC, fault.refuses, withFailover(whole));
  // A primary that is back before its failover has ended must shut down first, like one that was never out of reach.
  const isBackEarly = fault.hidesContainers === true && lengthMs < FAILOVER_MS;
  const keepsPrimary = hadPrimary && (fault.keepsContainers === true || isBackEarly);
  if ((keepsPrimary || hadAllServers) && downMs !== undefined)
    evidence.excuse(["orders"], "all", { fromMs: downMs, untilMs: downMs + TAKEOVER_MS });
  if (hadPrimary && fault.stopsWrites === true)
    evidence.excuse(["orders"], "all", { ...start, untilMs: start.untilMs + TAKEOVER_MS });

  if (!isTolerated) {
    if (hadUploads || absent.includes(observer.hostOf.uploads))
      evidence.excuse(["uploads"], "all", withFailover(span));
  } else if (wasWhole && downMs !== undefined) {
    evidence.overreactions.push(
      `${title} at ${clockOf(whole.fromMs)} for ${secondsOf(lengthMs)}, and its node was down`,
    );
  }
}

async function lastUntilProblem(site: Site, fault: Fault, host: string): Promise<void> {
  const title = fault.title.replace("HOST", host);
  const problem = fault.problem?.(host) ?? "";
  const fromMs = Date.now();
  const wasProblem = await holdsWithin((fault.showsAfterS ?? 0) * SECOND_MS + NOTICE_MS, () =>
    site.observer.problems.some((open) => nameOf(open) === problem && open.Recovering !== true),
  );
  site.evidence.lastingFaults.push({ title, problem, wasProblem, fromMs, untilMs: Date.now() });
}

/** Skep's figures are for one fault at a time, so the next fault waits for the recovery from this one. */
async function awaitRecovery({ observer }: Site, hosts: readonly string[]): Promise<void> {
  // Just after a short fault, the cluster has not noticed it yet.
  const noticedMs = Date.now() + FAILOVER_MS;
  await holdsWithin(
    RECOVERY_MS,
    () =>
      observer.lookedMs > noticedMs &&
      observer.hasPrimary &&
      hosts.every((host) => observer.wholeHosts.includes(host)),
  );
}
