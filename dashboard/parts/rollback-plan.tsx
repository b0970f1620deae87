/** What the rollback of a stack will do. */
import type { VNode } from "preact";

import type { RollbackPlan } from "../../shared/docker-api/release.js";
import {
  changesNothing,
  rollbackDataNote,
  rollbackInterruptions,
  rollbackLines,
  rollbackWarnings,
} from "../../shared/plan-text/rollback.js";
import { formatTime } from "./format.js";
import { Message } from "./message.js";

export function RollbackSteps({ plan }: { readonly plan: RollbackPlan }): VNode {
  const { Number: number, Outcome, Stack, StartedAt } = plan.Target;
  return (
    <>
      <p>
        <b>{`${Stack} returns to release ${number}`}</b>
        {` (${Outcome}, ${formatTime(Date.parse(StartedAt))}).`}
      </p>
      {changesNothing(plan) && (
        <p class="notice busy">
          The stack already equals this release. To go further back, restore an earlier release from
          the list.
        </p>
      )}
      <pre class="card">{rollbackLines(plan, "hidden").join("\n")}</pre>
      {[...rollbackInterruptions(plan), ...rollbackWarnings(plan)].map((text) => (
        <p class="notice busy">
          <Message text={text} />
        </p>
      ))}
      <p>{rollbackDataNote(plan)}</p>
    </>
  );
}
