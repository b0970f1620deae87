/** Says which task is the primary of a service, or that it has none or several. */
import { claimants, roleOf } from "../../../../shared/model/primary.js";
import { primaryAlias } from "../../../../shared/model/primary-alias.js";
import type { Service } from "../../../../shared/model/service.js";
import { shouldRun } from "../../../../shared/model/task-state.js";
import type { StoreView } from "../../../store/core/view.js";
import { taskName } from "./task-name.js";

interface PrimaryDescription {
  readonly claims: "none" | "one" | "several";
  readonly text: string;
}

/** Returns undefined for a service without a primary check, or without tasks. */
export function describePrimary(
  view: StoreView,
  { frame, id, revision }: Service,
): PrimaryDescription | undefined {
  const alias = primaryAlias(frame, view.revision(id, revision)?.template);
  if (alias === undefined) return undefined;
  const [primary, ...others] = claimants(view, id).map((task) => taskName(view, task));
  if (primary !== undefined) {
    const text = `${alias.name} leads to the primary ${primary}`;
    if (others.length === 0) return { claims: "one", text };
    return {
      claims: "several",
      text: `${text}, and the role is also claimed by ${others.sort().join(", ")}`,
    };
  }
  const tasks = view.tasksOfService(id).filter(({ desired }) => shouldRun(desired));
  if (tasks.length === 0) return undefined;
  const checked = tasks.toSorted((a, b) => a.slot - b.slot).find((task) => roleOf(view, task));
  const cause = checked
    ? ` (${taskName(view, checked)}: ${checked.status.role?.detail ?? ""})`
    : "";
  return { claims: "none", text: `no task is the primary${cause}` };
}
