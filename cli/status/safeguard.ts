/** The part of `skep status` that a feature gives. */
import type { MissingSafeguard } from "./missing-safeguards.js";
import type { Layout } from "./problem-text.js";

export interface Safeguard {
  /** Its fields in the output of `--format json`. */
  readonly fields?: Readonly<Record<string, unknown>>;
  /** Its lines on the screen, below the line of the backups. */
  readonly lines?: (layout: Layout) => readonly string[];
  /** The hint for a cluster that has not set it up. */
  readonly missing?: MissingSafeguard;
}
