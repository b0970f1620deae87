/** The plan of a rollback in words, for the command line and the dashboard. */
import type { SecretValues } from "../differences.js";
import type { RollbackPlan } from "../docker-api/release.js";
import { migrationNote } from "../model/release.js";
import { movesOfRollback } from "../model/route-moves.js";
import { moveLines, moveWarnings } from "./route-moves.js";
import { changesInShort } from "./service-changes.js";
import { volumeMoveLines } from "./volume-moves.js";

/** Says what becomes of the data. */
export function rollbackDataNote({ Migrations, Snapshot, Target }: RollbackPlan): string {
  if (Snapshot?.IsRestored === true)
    return "The changed services and those of the volumes stop meanwhile. What was written since the snapshot is set aside in kept copies. Other data does not go back, such as that of Skep's PostgreSQL.";
  return (
    migrationNote({ Stack: Target.Stack, Migrations }) ??
    "A rollback runs no migration again and undoes none: the data in volumes stays as it is."
  );
}

export function rollbackLines(plan: RollbackPlan, values: SecretValues): string[] {
  const removals = plan.Remove.map(({ Name }) => `remove service ${Name}`);
  const restored = plan.Snapshot?.IsRestored === true ? plan.Snapshot : undefined;
  const isTakenBack = (name: string): boolean =>
    restored !== undefined && plan.Migrations?.includes(name) === true;
  return [
    ...(restored
      ? [
          `restore ${restored.Volumes.join(", ")} from the snapshot before release ${restored.Release}`,
        ]
      : []),
    ...volumeMoveLines(plan.VolumeMoves),
    ...(plan.RemovesFirst ? removals : []),
    ...plan.Files.map(({ Kind, Name, Path }) => `restore ${Kind} ${Path ?? Name}`),
    ...plan.Services.flatMap((step) => [
      `${step.Do} service ${step.Name}`,
      ...changesInShort({ ...step, Do: "update", Changes: [] }, values).map(
        (change) => `  ${change}`,
      ),
    ]),
    ...moveLines(movesOfRollback(plan)),
    ...(plan.RemovesFirst ? [] : removals),
    ...plan.Jobs.map((name) =>
      isTakenBack(name)
        ? `remove job ${name}, so that the next deployment runs it again`
        : `leave job ${name} as it is`,
    ),
  ];
}

export function rollbackInterruptions({ Services }: RollbackPlan): string[] {
  return Services.filter(({ Interruption }) => Interruption !== undefined).map(
    ({ Interruption = "", Name }) => `${Name} will be interrupted: ${Interruption}`,
  );
}

export function rollbackWarnings(plan: RollbackPlan): string[] {
  return [...new Set(plan.Warnings), ...moveWarnings(movesOfRollback(plan))];
}

export function changesNothing(plan: RollbackPlan): boolean {
  const { Files, Remove, Services, Snapshot, VolumeMoves = [] } = plan;
  if (Snapshot?.IsRestored === true || VolumeMoves.length > 0) return false;
  return Files.length + Remove.length === 0 && Services.every(({ Do }) => Do === "keep");
}
