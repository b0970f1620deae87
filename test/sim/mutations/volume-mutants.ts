/** Mutants that lose the data of volumes, or keep their services from running. */
import type { Mutant } from "./mutant.js";

type Bug = readonly [name: string, file: string, find: string, replace: string];

const PLACEMENT = "manager/scheduling/volumes/core/volume-node.ts";
const DECISION = "revision).decide();";

const BUGS: readonly Bug[] = [
  [
    "a volume is recovered although its host has joined again",
    "manager/scheduling/volumes/core/reconcile/match-reports.ts",
    "return node.createdAtMs > former.createdAtMs;",
    "return false;",
  ],
  [
    "one volume of a service that needs two is recovered",
    "manager/features/volumes/records/core/volume-group.ts",
    "group.set(other.key, other);",
    "if (other.policy) group.set(other.key, other);",
  ],
  [
    "the volume of a drained host is recovered",
    "manager/features/volumes/operations/core/replace/recovery-outlook.ts",
    'nodeAvailability(node) === "active"',
    'nodeAvailability(node) !== "pause"',
  ],
  [
    "a service starts empty because a neighbour has two replicas",
    PLACEMENT,
    DECISION,
    `${DECISION} if (place.wait && hasOneCopy(service) && !view.services().every(hasOneCopy)) return ANYWHERE;`,
  ],
  [
    "services of other modes start empty after a disaster",
    PLACEMENT,
    DECISION,
    `${DECISION} if (place.wait && service.frame.Mode.Replicated === undefined) return ANYWHERE;`,
  ],
  [
    "a global service starts empty while a restored state has lost nodes as ready",
    "manager/consensus/membership/start-epoch.ts",
    "status: asUnreported(status)",
    "status",
  ],
  [
    "the backup of an empty copy displaces those of the lost one",
    "manager/features/volumes/operations/core/backups/back-up.ts",
    'lineage: currentCopy(volume)?.lineage ?? "",',
    'lineage: "",',
  ],
  [
    "retention removes the last verified backup",
    "manager/features/volumes/operations/core/backup-log/log-limits.ts",
    'snapshots.filter(({ check, mayExpire }) => check === "passed" && !mayExpire)',
    "[]",
  ],
  [
    "a volume is replaced under a hold that is not sealed",
    "manager/features/volumes/operations/core/replace/replace.ts",
    'hold(run, "sealed") ??',
    "",
  ],
  [
    "a copy has no last pass",
    "manager/features/volumes/operations/core/steps/stop.ts",
    "copyParts(run, holdId) ??",
    "",
  ],
  [
    "a restored state removes what it knows as a scratch copy",
    "manager/scheduling/volumes/core/reconcile/draft.ts",
    '{ ...copy, role: "kept" }',
    "copy",
  ],
  [
    "a service that cannot start after a recovery never returns to its host",
    "manager/features/volumes/operations/core/replace/failback.ts",
    "hasFailed ? beginRevert(input, volume, copy) : undefined",
    "undefined",
  ],
  [
    "stopped tasks do not start without a manager",
    "worker/agent/core/task-machine.ts",
    ' && launches !== "resume"',
    "",
  ],
  [
    "the hold of a cancelled operation prolongs the next stop",
    "worker/volumes/volume-holds.ts",
    "this.#supersede(hold);",
    "{}",
  ],
];

export const VOLUME_MUTANTS: readonly Mutant[] = [
  ...BUGS.map(([name, file, find, replace]): Mutant => {
    return { name, file, find, replace, caughtBy: "test/sim/volumes/scenarios.sim.test.ts" };
  }),
  {
    name: "a copy drops extended attributes and ACLs",
    file: "worker/volumes/core/rsync.ts",
    find: " --acls --xattrs --xattrs",
    replace: "",
    caughtBy: "test/e2e/one-host/volume-copies.test.ts",
  },
  {
    name: "an ended task claims a volume that arrived later",
    file: "manager/scheduling/volumes/core/reconcile/assign-slots.ts",
    find: "usedMs < copy.origin.atMs",
    replace: "false",
    caughtBy: "test/scenarios/member-volumes.test.ts",
  },
  {
    name: "a member starts on the volume of another member",
    file: "manager/scheduling/core/filters.ts",
    find: " || reportsVolume(load.node, name)",
    replace: "",
    caughtBy: "test/scenarios/member-volumes.test.ts",
  },
];
