/** The cards from which a seed deals its storm. A kind that is listed twice comes twice as often. */
import { backup } from "./actions/backup.js";
import { badRelease } from "./actions/bad-release.js";
import { drain } from "./actions/drain.js";
import { goodRelease } from "./actions/good-release.js";
import { killedClient } from "./actions/killed-client.js";
import { lateFailure } from "./actions/late-failure.js";
import { mistakenDelete } from "./actions/mistaken-delete.js";
import { moveVolume } from "./actions/move-volume.js";
import { restore } from "./actions/restore.js";
import { rollback } from "./actions/rollback.js";
import { rollingReboot } from "./actions/rolling-reboot.js";
import { rotateBackupKey } from "./actions/rotate-backup-key.js";
import { rotatePassword } from "./actions/rotate-password.js";
import { rotateRoot } from "./actions/rotate-root.js";
import { scale } from "./actions/scale.js";
import { cutLink } from "./faults/cut-link.js";
import { fullDisk } from "./faults/full-disk.js";
import { killedDaemon } from "./faults/killed-daemon.js";
import { leak } from "./faults/leak.js";
import { lostQuorum } from "./faults/lost-quorum.js";
import { partition } from "./faults/partition.js";
import { pausedDaemon } from "./faults/paused-daemon.js";
import { pausedHost } from "./faults/paused-host.js";
import { blackout, powerCut } from "./faults/power-cut.js";
import { reboot } from "./faults/reboot.js";
import { repositoryAway } from "./faults/repository-away.js";
import type { Lane } from "./plan.js";
import { FILES, NOTES } from "./site/stacks.js";
import type { StepKind } from "./step.js";

export const STEP_KINDS: Readonly<Record<Lane, readonly StepKind[]>> = {
  fault: [
    cutLink,
    partition,
    killedDaemon("skepd"),
    killedDaemon("dockerd"),
    lostQuorum,
    pausedDaemon("skepd"),
    pausedDaemon("dockerd"),
    pausedHost,
    reboot,
    powerCut(),
    powerCut("notes"),
    blackout,
    fullDisk,
    leak,
    repositoryAway,
  ],
  operator: [
    goodRelease,
    goodRelease,
    goodRelease,
    badRelease,
    badRelease,
    lateFailure,
    rollback,
    scale,
    drain,
    moveVolume(FILES),
    moveVolume(NOTES),
    backup,
    restore,
    mistakenDelete,
    rotateRoot,
    rotatePassword,
    rotateBackupKey,
    rollingReboot,
    killedClient,
    killedClient,
  ],
};
