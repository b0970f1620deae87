/** The plan of a rollback in words, for the command line and the dashboard. */
import type { SecretValues } from "../differences.js";
import type { RollbackPlan } from "../docker-api/release.js";
import { migrationNote } from "../model/release.js";
import { movesOfRollback } from "../model/route-moves.js";
import { moveLines, moveWarnings } from "./route-moves.js";
import { changesInShort } from "./service-changes.js";

/** Says what becomes of the data. */
export function rollbackDataNote({ Migrations, Target }: RollbackPlan): string {
  return (
    migrationNote({ Stack: Target.Stack, Migrations }) ??
    "A rollback runs no migration again and undoes none: the data in volumes stays as it is."
  );
}

export function rollbackLines(plan: RollbackPlan, values: SecretValues): string[] {
  const removals = plan.Remove.map(({ Name }) => `remove service ${Name}`);
  return [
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
    ...plan.Jobs.map((name) => `leave job ${name} as it is`),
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

export function changesNothing({ Files, Remove, Services }: RollbackPlan): boolean {
  return Files.length + Remove.length === 0 && Services.every(({ Do }) => Do === "keep");
}
