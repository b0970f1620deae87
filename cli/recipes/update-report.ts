/** What `skep add --update` says about the recipe's changes and about each file. */
import { posix } from "node:path";

import type { UpdatePlan } from "./plan-update.js";
import type { RecipeChange } from "./postgres-changes.js";
import type { FileEdit, FileMove } from "./recipe-record.js";

type Shown = (path: string) => string;

export function changeLines(changes: readonly RecipeChange[]): string[] {
  const section = (title: string, wanted: RecipeChange["kind"]): string[] => {
    const lines = changes
      .filter(({ kind }) => kind === wanted)
      .map(({ summary }) => `  - ${summary}`);
    return lines.length === 0 ? [] : [title, ...lines, ""];
  };
  return [...section("New:", "feature"), ...section("Fixed:", "fix")];
}

export function fileLines(plan: UpdatePlan, conflicts: readonly string[], shown: Shown): string[] {
  const editLine = ({ after, before, path }: FileEdit): string => {
    if (conflicts.includes(path)) return `Conflict in ${shown(path)}`;
    if (plan.restored.includes(path)) return `Restored ${shown(path)}, which was missing`;
    if (before === undefined) return `Created ${shown(path)}`;
    if (after === undefined) return `Removed ${shown(path)}`;
    if (plan.merged.includes(path)) return `Merged ${shown(path)} with your changes`;
    return `Changed ${shown(path)}`;
  };
  const lines = [...moveLines(plan.moves, shown), ...plan.edits.map(editLine)];
  if (plan.restored.length > 0)
    lines.push(
      "If Git ignored the restored files, another checkout may have changes of them: copy those here.",
    );
  return lines;
}

/** Files that keep their names share a line for each pair of folders. */
function moveLines(moves: readonly FileMove[], shown: Shown): string[] {
  const lines: string[] = [];
  const namesByFolders = new Map<string, string[]>();
  for (const { from, to } of moves) {
    const name = posix.basename(from);
    if (name !== posix.basename(to)) {
      lines.push(`Moved ${shown(from)} to ${shown(to)}`);
      continue;
    }
    const folders = `from ${shown(posix.dirname(from))} to ${shown(posix.dirname(to))}`;
    namesByFolders.set(folders, [...(namesByFolders.get(folders) ?? []), name]);
  }
  for (const [folders, names] of namesByFolders)
    lines.push(`Moved ${folders}: ${names.join(", ")}`);
  return lines;
}
