/**
 * What a feature may bring to the command line. Every command loads the declarations, so a declaration
 * loads its code with `import()`.
 */
import type { ServiceExplanation } from "../../shared/docker-api/plan-and-explain.js";
import type { Service } from "../../shared/docker-api/service-spec.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { CommandGroup, Example } from "../command.js";
import type { Client } from "../daemon/client.js";

export interface CliFeature {
  readonly groups?: readonly FeatureGroup[];
  readonly examples?: readonly Example[];
  /** What commands do not do, by their paths: see `help/caveats.ts`. */
  readonly caveats?: Readonly<Record<string, string>>;
  /** Asks the cluster for the feature's part of `skep status`. */
  readonly readSafeguard?: (client: Client, clock: Clock) => Promise<Safeguard>;
  /** Returns what `skep service ls` adds to the numbers of replicas, by the ids of the services. */
  readonly readReplicaNotes?: (
    client: Client,
    services: readonly Service[],
  ) => Promise<ReadonlyMap<string, string>>;
  /** Returns the lines that `skep service explain` shows above the tasks. */
  readonly explanationLines?: (explained: ServiceExplanation) => Promise<readonly string[]>;
}

/** A group of commands, such as `skep monitor`. */
export interface FeatureGroup extends CommandGroup {
  /** The command of the core after which `skep --help` lists the group. */
  readonly listedAfter: string;
}

/** A feature's part of `skep status`. */
export interface Safeguard {
  /** Its fields in the output of `--format json`. */
  readonly fields?: Readonly<Record<string, unknown>>;
  /** Its line on the screen, below the line of the backups. */
  readonly line?: { readonly label: string; readonly text: string };
  /** The hint for a cluster that has not set it up. */
  readonly missing?: MissingSafeguard;
}

export interface MissingSafeguard {
  /** A word for scripts, such as `backups`. */
  readonly Kind: string;
  /** What is missing, with the command that adds it or that shows its page. */
  readonly Message: string;
}
