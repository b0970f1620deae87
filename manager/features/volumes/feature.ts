/** Backs volumes up, restores and moves them, and recovers them after the loss of a host. */
import type { Feature } from "../feature.js";
import { archiveRoutes } from "./api/archive-routes.js";
import { backupRoutes } from "./api/backup-routes.js";
import { restoreRoutes } from "./api/restore-routes.js";
import { volumeRoutes } from "./api/volume-routes.js";

export const volumes: Feature = {
  routes: [...archiveRoutes, ...backupRoutes, ...restoreRoutes, ...volumeRoutes],
};
