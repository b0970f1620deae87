/** Deploys stacks, keeps their releases, and undoes a release that fails. */
import { WATCH_KIND } from "../../leader/operations/core/read-watches.js";
import { problemRule } from "../../monitoring/problems/core/finding.js";
import type { Feature } from "../feature.js";
import { stackPlanRoutes } from "./api/plan-route.js";
import { releaseRoutes } from "./api/release-routes.js";
import { checkIsNoDeployedPassword } from "./core/deployed-passwords.js";
import { releaseEvents } from "./monitoring/core/release-events.js";
import { findUndoneReleases } from "./monitoring/core/undone-releases.js";
import { findUnfinishedReleases } from "./monitoring/core/unfinished-releases.js";
import { DEPLOYMENT_KINDS } from "./releases/start-deployment.js";

export const stacks: Feature = {
  routes: [...releaseRoutes, ...stackPlanRoutes],
  problems: [
    problemRule(["release.undone"], findUndoneReleases),
    problemRule(["release.unfinished"], findUnfinishedReleases),
  ],
  events: [releaseEvents],
  loadPart: async () => (await import("./manager-part.js")).createPart,
  checkRotation: checkIsNoDeployedPassword,
  operationKinds: { ...DEPLOYMENT_KINDS, [WATCH_KIND]: "operator" },
};
