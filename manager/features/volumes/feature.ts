/** Backs volumes up, restores and moves them, and recovers them after the loss of a host. */
import { problemRule } from "../../monitoring/problems/core/finding.js";
import type { Feature } from "../feature.js";
import { archiveRoutes } from "./api/archive-routes.js";
import { backupRoutes } from "./api/backup-routes.js";
import { operationsOnVolumes } from "./api/own-operations.js";
import { restoreRoutes } from "./api/restore-routes.js";
import { volumeRoutes } from "./api/volume-routes.js";
import { backupWarnings, checkBackupPolicies } from "./backups/core/check-policies.js";
import { findMissedAnonymousVolumes } from "./monitoring/core/anonymous-volumes.js";
import { findArchiveProblems } from "./monitoring/core/archive-problems.js";
import { backupMetrics } from "./monitoring/core/backup-metrics.js";
import { BACKUP_PROBLEM_KINDS, findBackupProblems } from "./monitoring/core/backup-problems.js";
import { findSplitDirectories } from "./monitoring/core/directory-splits.js";
import { earlierBackupEvents } from "./monitoring/core/earlier-releases.js";
import { findPoolProblems } from "./monitoring/core/pool-problems.js";
import { standbyMetrics } from "./monitoring/core/standby-metrics.js";
import { findStandbyProblems, STANDBY_PROBLEM_KINDS } from "./monitoring/core/standby-problems.js";
import { findUnsentWrites } from "./monitoring/core/unsent-writes.js";
import { findUndecidedCopies } from "./monitoring/core/volume-copies.js";
import { volumeEvents } from "./monitoring/core/volume-events.js";
import { explainVolumes } from "./operations/core/user-requests/explain-volumes.js";
import { releaseFile } from "./operations/requests.js";
import { checkStandbys } from "./standbys/core/check-standbys.js";
import { standbyWarnings } from "./standbys/core/standby-plan.js";
import { dataWarnings, dryRunWarnings } from "./warnings/core/change-warnings.js";

export const volumes: Feature = {
  routes: [...archiveRoutes, ...backupRoutes, ...restoreRoutes, ...volumeRoutes],
  problems: [
    problemRule(["volume.copies"], findUndecidedCopies),
    problemRule(["volume.copies"], findMissedAnonymousVolumes),
    problemRule(["volume.copies"], findSplitDirectories),
    problemRule(BACKUP_PROBLEM_KINDS, findBackupProblems),
    problemRule(["backup.archive"], findArchiveProblems),
    problemRule(STANDBY_PROBLEM_KINDS, findStandbyProblems),
    problemRule(["standby.unsent"], findUnsentWrites),
    problemRule(["node.pool"], findPoolProblems),
  ],
  events: [volumeEvents, earlierBackupEvents],
  metrics: [backupMetrics, standbyMetrics],
  loadPart: async () => (await import("./manager-part.js")).createPart,
  ownOperations: operationsOnVolumes,
  checkServiceChange(view, service, before) {
    checkBackupPolicies(view, service, before);
    checkStandbys(view, service, before);
  },
  releaseFile,
  dataWarnings,
  dryRunWarnings,
  requestWarnings: standbyWarnings,
  serviceWarnings: (view, { service }) => backupWarnings(view, service),
  explainService: (service, { atMs, view }) => ({
    Circumstances: explainVolumes(view, service, atMs),
  }),
};
