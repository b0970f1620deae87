/** Derives each fault of a trial from the seed and its number alone, so that any range can be replayed. */
import { type Random, seededRandom } from "../../../shared/ports/random.js";
import { type Fault, FAULTS } from "./faults.js";

export interface PlannedFault {
  readonly number: number;
  readonly fault: Fault;
  readonly aim: "primary" | "standby";
  /** A brief fault is repaired after this time, amid the failover. */
  readonly briefMs: number | undefined;
  /** The fault begins soon after the update has reached so many members. */
  readonly update: { readonly service: "db" | "db-etcd"; readonly members: number } | undefined;
  readonly random: Random;
}

/** The first round has each kind on the primary, the second does so during updates, and the rest vary. */
export function planFault(seed: string, number: number): PlannedFault {
  const random = seededRandom(seed).fork(`fault ${number}`);
  const round = Math.ceil(number / FAULTS.length);
  const oneIn = (count: number): boolean => round > 2 && random.below(count) === 0;
  return {
    number,
    fault: FAULTS[(number - 1) % FAULTS.length]!,
    aim: oneIn(5) ? "standby" : "primary",
    briefMs: oneIn(2) ? 500 + random.below(6_000) : undefined,
    update:
      round === 2 || oneIn(6)
        ? { service: oneIn(2) ? "db-etcd" : "db", members: 1 + random.below(3) }
        : undefined,
    random,
  };
}

export function describePlan({ aim, briefMs, fault, number, update }: PlannedFault): string {
  const brief = briefMs === undefined ? "" : `, for ${briefMs} ms`;
  const during = update ? `, at member ${update.members} of an update of ${update.service}` : "";
  return `fault ${number}: ${fault.name} (${aim}${brief}${during})`;
}
