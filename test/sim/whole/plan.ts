/**
 * The plan of a cluster simulation, derived from its seed before the run: the number of managers
 * and workers, and all user requests and faults with their times. Any of them can be left out
 * without changing the rest.
 */
import type { GenericResource } from "../../../shared/docker-api/resources.js";
import { type Random, seededRandom } from "../../../shared/ports/random.js";
import { pick } from "../pick.js";
import { type ConsensusPlan, consensusPlanOf } from "./consensus-plan.js";
import { ENCRYPTION_EVENTS, hasEncryption } from "./encryption.js";
import { ELECTION_FAULTS, FAULTS } from "./faults.js";
import { FLOATING_REQUESTS, hasFloating } from "./floating-addresses.js";
import { hasProblems, LONG_EVENTS, LONG_RUN_MS } from "./long-faults.js";
import { MANAGER_FAULTS } from "./manager-faults.js";
import { hasMinimums, MINIMUM_REQUESTS } from "./minimums.js";
import { hasNetworkFaults, NETWORK_FAULTS } from "./network-faults.js";
import { hasPrimaries, PRIMARY_REQUESTS } from "./primaries.js";
import { hasRoutes, ROUTE_REQUESTS } from "./routes.js";
import { CANARY_REQUESTS, FIRST_CANARY_SEED, USER_REQUESTS } from "./user-requests.js";

export interface PlannedEvent {
  /** Index in the plan, for `--only`. */
  readonly number: number;
  /** Name of the user request or fault. */
  readonly kind: string;
  readonly atMs: number;
}

export interface HostPlan {
  readonly nanoCpus: number;
  readonly memoryBytes: number;
  readonly zone: string;
  readonly generics: readonly GenericResource[];
  /** When it joins; 0: at the start. */
  readonly joinsAtMs: number;
}

export interface Plan {
  readonly seed: number;
  readonly managers: number;
  /** Undefined: a shared log. */
  readonly consensus: ConsensusPlan["settings"] | undefined;
  /** Number of workers that run on the managers' hosts. */
  readonly ownWorkers: number;
  readonly hosts: readonly HostPlan[];
  /** Number of services at the start. */
  readonly services: number;
  readonly events: readonly PlannedEvent[];
  readonly untilMs: number;
}

const NANO_CPUS = 1e9;
const MEBIBYTE = 2 ** 20;
/** Number of hosts at the start. */
const FIRST_HOSTS = 2;
const ZONES = ["east", "west", "north"];
/** One of this many plans has no faults, so that stricter checks apply. */
const PEACEFUL = 4;

export function planOf(seed: number): Plan {
  const random = seededRandom(`whole ${seed}`);
  const atOnce = 1 + random.below(3);
  const agreement = consensusPlanOf(seed);
  const managers = agreement?.managers ?? atOnce;
  const forMs = 15_000 + random.below(30_000);
  const hosts = hostsOf(random, forMs);
  const always = seed < FIRST_CANARY_SEED ? [] : Object.keys(CANARY_REQUESTS);
  if (hasFloating(seed))
    always.push(...Object.keys(FLOATING_REQUESTS).flatMap((kind) => [kind, kind, kind]));
  if (hasMinimums(seed))
    always.push(...Object.keys(MINIMUM_REQUESTS), "set minimums", "activate all", "force");
  if (hasPrimaries(seed))
    always.push(...Object.keys(PRIMARY_REQUESTS).flatMap((kind) => [kind, kind, kind]));
  if (hasNetworkFaults(seed)) always.push(...Object.keys(NETWORK_FAULTS));
  if (hasEncryption(seed)) always.push(...ENCRYPTION_EVENTS);
  if (hasRoutes(seed)) always.push(...Object.keys(ROUTE_REQUESTS), ...Object.keys(ROUTE_REQUESTS));
  const plan = {
    seed,
    managers,
    consensus: agreement?.settings,
    ownWorkers: random.below(Math.min(managers, FIRST_HOSTS) + 1),
    hosts,
    services: 1 + random.below(3),
    events: eventsOf(random.fork("happenings"), forMs, faultsFor(agreement), always),
    untilMs: forMs,
  };
  return hasProblems(seed) ? withLongFaults(plan) : plan;
}

function withLongFaults(plan: Plan): Plan {
  const stretched = plan.events.map(({ atMs, kind }) => ({
    kind,
    atMs: Math.floor((atMs / plan.untilMs) * LONG_RUN_MS),
  }));
  const events = [...stretched, ...LONG_EVENTS]
    .sort((a, b) => a.atMs - b.atMs)
    .map((event, number) => ({ ...event, number }));
  return { ...plan, events, untilMs: LONG_RUN_MS };
}

/** The same plan without some of its events. */
export function withEvents(plan: Plan, keep: (happening: PlannedEvent) => boolean): Plan {
  return { ...plan, events: plan.events.filter(keep) };
}

function hostsOf(seeded: Random, forMs: number): HostPlan[] {
  const [random, more] = [seeded.fork("hosts"), seeded.fork("more of hosts")];
  return Array.from({ length: 2 + random.below(5) }, (_, i) => ({
    nanoCpus: (2 + 2 * random.below(4)) * NANO_CPUS,
    memoryBytes: (512 + 512 * random.below(4)) * MEBIBYTE,
    zone: ZONES[random.below(ZONES.length)] ?? "",
    generics: genericsOf(more),
    joinsAtMs: i < FIRST_HOSTS || more.below(3) > 0 ? 0 : 1 + more.below(forMs),
  }));
}

/** Named GPUs, a number of SSDs, both or neither. */
function genericsOf(random: Random): GenericResource[] {
  const names = Array.from({ length: random.below(4) }, (_, i) => `gpu-${i + 1}`);
  const ssds = random.below(4);
  return [
    ...names.map((Value) => ({ NamedResourceSpec: { Kind: "gpu", Value } })),
    ...(ssds > 0 ? [{ DiscreteResourceSpec: { Kind: "ssd", Value: ssds } }] : []),
  ];
}

/** With real Raft the managers elect their leader themselves. */
function faultsFor(agreement: ConsensusPlan | undefined): readonly string[] {
  if (agreement === undefined) return Object.keys(FAULTS);
  const forAll = Object.keys(FAULTS).filter((kind) => !ELECTION_FAULTS.has(kind));
  return [...forAll, ...Object.keys(MANAGER_FAULTS)];
}

/** @param always further kinds of requests, which are twice as frequent as the chosen ones */
function eventsOf(
  random: Random,
  forMs: number,
  possible: readonly string[],
  always: readonly string[],
): PlannedEvent[] {
  const requests = [...chosen(random, Object.keys(USER_REQUESTS)), ...always, ...always];
  const isPeaceful = random.below(PEACEFUL) === 0;
  const faults = isPeaceful ? [] : chosen(random, possible);
  const everyMs = 500 + random.below(2_500);
  const planned: PlannedEvent[] = [];
  let atMs = 0;
  for (let number = 0; ; number++) {
    atMs += random.below(2 * everyMs);
    if (atMs >= forMs) return planned;
    const kinds = faults.length > 0 && random.below(2) === 0 ? faults : requests;
    planned.push({ number, kind: pick(random, kinds), atMs });
  }
}

/** A few kinds per run: with all of them, the cluster makes little progress. */
function chosen(random: Random, kinds: readonly string[]): readonly string[] {
  const chance = 2 + random.below(8);
  const some = kinds.filter(() => random.below(10) < chance);
  return some.length > 0 ? some : [pick(random, kinds)];
}
