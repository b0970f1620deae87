/** The `--availability` flag of `swarm init` and `swarm join`. */
import { BadValueError } from "../../errors.js";
import { words } from "../../flags/completion-sources.js";
import { single } from "../../flags/flag.js";

export type Availability = "active" | "pause" | "drain";

export const AVAILABILITIES: readonly Availability[] = ["active", "pause", "drain"];

export const AVAILABILITY_FLAG = single(
  "string",
  'Availability of the node ("active", "pause", "drain") (default "active")',
  parseAvailability,
  { completion: words(...AVAILABILITIES) },
);

function parseAvailability(input: string): Availability {
  const found = AVAILABILITIES.find((availability) => availability === input.toLowerCase());
  if (found === undefined) throw new BadValueError('must be "active", "pause" or "drain"');
  return found;
}
