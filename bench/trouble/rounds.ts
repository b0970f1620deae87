/** The order of the troubles. Those of one round are independent, and run at the same time. */
import { loadDeveloperFiles } from "../../deploy/developer-files.js";
import { InvalidArgumentError } from "../../shared/errors/cluster-error.js";
import {
  EXPIRING_ROOT,
  FAILED_CONVERSION,
  GROWING_DISK,
  MISSING_STANDBY,
  STUCK_BACKUP,
} from "./ageing.js";
import {
  EXPIRING_CLIENT,
  EXPIRING_ROUTE,
  FAILING_ARCHIVE,
  FAILING_BACKUP,
  NO_REPOSITORY,
  UNDECIDED_COPIES,
  UNVERIFIED_BACKUP,
} from "./data.js";
import { BLOCKING_FIREWALL, DUE_REBOOT, NO_SPARE_MANAGER, POWER_CUT, shortageOf } from "./hosts.js";
import { EXPOSED_NETWORK, KERNEL_WITHOUT_ESP } from "./networks.js";
import {
  CRASH_LOOP,
  FAILING_ROUTE,
  LEAK,
  MISSING_REPLICA,
  NO_PRIMARY,
  PAUSED_UPDATE,
  UNDONE_RELEASE,
  UNFINISHED_RELEASE,
} from "./services.js";
import { FILLING_POOL, LATE_STANDBY, UNSENT_WRITES, WAITING_STANDBY } from "./standbys.js";
import { nameOf, type Trouble } from "./trial.js";

type Rounds = readonly (readonly Trouble[])[];

const MAIN: Rounds = [
  [
    CRASH_LOOP,
    MISSING_REPLICA,
    NO_PRIMARY,
    PAUSED_UPDATE,
    FAILING_ROUTE,
    UNDONE_RELEASE,
    UNDECIDED_COPIES,
    NO_REPOSITORY,
    EXPIRING_ROUTE,
    EXPIRING_CLIENT,
    ...Object.values(await loadDeveloperFiles<Trouble>(new URL(".", import.meta.url), "trouble")),
  ],
  [
    FAILING_BACKUP,
    UNVERIFIED_BACKUP,
    FAILING_ARCHIVE,
    shortageOf("space", "host2"),
    shortageOf("inodes", "host3"),
    NO_SPARE_MANAGER,
  ],
  [LEAK],
  [EXPOSED_NETWORK],
  [BLOCKING_FIREWALL, DUE_REBOOT],
  [UNFINISHED_RELEASE],
  [FILLING_POOL],
  [LATE_STANDBY],
  [UNSENT_WRITES],
  [WAITING_STANDBY],
  [POWER_CUT],
];
const AGEING: Rounds = [
  [KERNEL_WITHOUT_ESP],
  [GROWING_DISK],
  [STUCK_BACKUP],
  [EXPIRING_ROOT],
  [FAILED_CONVERSION],
  [MISSING_STANDBY],
];

export const NEED_REPOSITORY = [FAILING_ARCHIVE, FAILING_BACKUP, UNVERIFIED_BACKUP, STUCK_BACKUP];

/**
 * @param kinds such as `node`, `node.disk` or `node.disk.inodes`; undefined selects all
 * @param impossible the troubles that this machine cannot cause
 * @throws InvalidArgumentError
 */
export function selectRounds(
  kinds: readonly string[] | undefined,
  impossible: readonly Trouble[],
): Record<"main" | "ageing", Rounds> {
  const all = [...MAIN, ...AGEING].flat();
  const unknown = kinds?.find((kind) => !all.some((trouble) => isOfKind(trouble, kind)));
  if (unknown !== undefined)
    throw new InvalidArgumentError(
      `there is no kind "${unknown}"; the kinds are ${all.map(nameOf).sort().join(", ")}`,
    );
  const isSelected = (trouble: Trouble): boolean =>
    !impossible.includes(trouble) && (kinds?.some((kind) => isOfKind(trouble, kind)) ?? true);
  const select = (rounds: Rounds): Rounds =>
    rounds.map((round) => round.filter(isSelected)).filter((round) => round.length > 0);
  return { main: select(MAIN), ageing: select(AGEING) };
}

function isOfKind(trouble: Trouble, kind: string): boolean {
  return `${nameOf(trouble)}.`.startsWith(`${kind}.`);
}
