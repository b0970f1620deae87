/** Checks a started deployment or rollback on a copy of the state, with its user's role, and derives its stages. */
import { createHash } from "node:crypto";

import type { Steps } from "../../../../shared/core/steps.js";
import { changedFiles, type FileName } from "../../../../shared/docker-api/deployment.js";
import type { PlannedFile } from "../../../../shared/docker-api/stack-plan.js";
import { FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import { movesOfRollback } from "../../../../shared/model/route-moves.js";
import { moveWarnings } from "../../../../shared/plan-text/route-moves.js";
import type { DeploymentState } from "../../../../shared/records/deployment.js";
import type { ExplainContext } from "../../../orchestration/explain/core/explain-service.js";
import type { StoreView } from "../../../store/core/view.js";
import { releasesOf } from "../../../store/records/core/read-releases.js";
import { readUpload, readWanted } from "../releases/deployment-parts.js";
import { leaseOf } from "../releases/deployments.js";
import { releasedSpecs } from "../releases/release-records.js";
import type { Actor } from "./apply-action.js";
import { restoreStages } from "./core/data/restore-data.js";
import { stagesOfDeployment, stagesOfRollback, wantedFile } from "./core/derive-stages.js";
import type { StagedPlan } from "./core/stage.js";
import { countWanted, planDeployment } from "./plan/deployment-plan.js";
import type { RunDryRun } from "./plan/dry-runner.js";
import { planRollback } from "./rollback/rollback-plan.js";

interface DryRunOptions {
  readonly view: StoreView;
  readonly runDry: RunDryRun;
  readonly signal: AbortSignal;
}

/** @throws ClusterError the reason why the deployment is refused */
export async function deriveStages(
  { runDry, signal, view }: DryRunOptions,
  actor: Actor,
  state: DeploymentState,
): Promise<StagedPlan> {
  const { by, features, random, stack } = actor;
  const client = { name: by.User, role: by.Role, address: by.Address };
  const { Keeps: keeps = [], RollbackOf, UndoOf } = leaseOf(view, actor).facts.release;
  const target = releasesOf(view, stack).find((release) => release.Number === RollbackOf);
  if (target !== undefined) {
    const { allowsOutdatedVolumes = false, restoresData = false } = state;
    const specs = releasedSpecs(view, target);
    const rollBack = function* (input: ExplainContext): Steps<StagedPlan> {
      const plan = yield* planRollback({
        ...input,
        target,
        client,
        features,
        random,
        allowsOutdatedVolumes,
        restoresData,
        keeps,
      });
      // No client has printed the plan of an undo.
      const warnings =
        UndoOf === undefined ? [] : [...plan.Warnings, ...moveWarnings(movesOfRollback(plan))];
      const present = input.copyState();
      const first = restoreStages(present, plan, UndoOf);
      return { ...stagesOfRollback(present, specs, plan, first), warnings };
    };
    return await runDry(rollBack, target.Files.length + target.Services.length, signal);
  }
  const wanted = readWanted(view, stack);
  const deploy = function* (input: ExplainContext): Steps<StagedPlan> {
    const plan = yield* planDeployment({ ...input, stack, wanted, client, features, random });
    const present = input.copyState();
    for (const file of changedFiles(plan))
      checkUpload(present, stack, file, wantedFile(wanted, file));
    return stagesOfDeployment(present, wanted, plan);
  };
  return await runDry(deploy, countWanted(wanted), signal);
}

function checkUpload(
  view: StoreView,
  stack: string,
  file: FileName,
  { Sha256 }: PlannedFile,
): void {
  const data = readUpload(view, stack, file) ?? "";
  if (createHash("sha256").update(data, "base64").digest("hex") !== Sha256)
    throw new FailedPreconditionError(
      `the data of ${file.Kind} ${file.Name} was not uploaded, perhaps because another command has just changed it: deploy again`,
    );
}
