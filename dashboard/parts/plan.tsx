/** What the cluster will do, and why tasks wait. */
import type { VNode } from "preact";

import type { ServicePlan, WaitingTasks } from "../../shared/docker-api/plan-and-explain.js";
import { linkTo } from "../state/route.js";
import { Table } from "./table.js";

const NAMES_SHOWN = 5;

export function Plan({ plan }: { readonly plan: ServicePlan }): VNode {
  const { Created, Kept, Stopped } = plan.Totals;
  const actions = plan.Steps.flatMap(({ Acts }, index) =>
    Acts.map((action) => ({ ...action, step: index + 1 })),
  );
  return (
    <>
      <p>
        <b>{`Tasks: ${Created} created, ${Stopped} stopped, ${Kept} kept.`}</b>
        {plan.Outlook === "more" && " More steps follow than are listed."}
      </p>
      {plan.Warnings.map((text) => (
        <p class="notice busy">{text}</p>
      ))}
      {plan.Waiting.map((waiting) => (
        <Waiting {...waiting} />
      ))}
      <Table
        label="steps"
        rows={actions}
        columns={{
          Step: ({ step }) => step,
          Task: ({ Name }) => Name,
          Action: ({ Do }) => Do,
          Node: ({ From, To }) => [From, To].filter(Boolean).join(" → "),
          Reason: ({ Why }) => Why,
        }}
      />
    </>
  );
}

export function Waiting({ Names, Nearest = [], Others = 0, Reason }: WaitingTasks): VNode {
  const more = Names.length > NAMES_SHOWN ? ` and ${Names.length - NAMES_SHOWN} more` : "";
  return (
    <div class="notice busy">
      <b>{Names.slice(0, NAMES_SHOWN).join(", ") + more}</b>: {Reason}
      <ul>
        {Nearest.map(({ Node, NodeID, Words }) => (
          <li>
            <a href={linkTo("nodes", NodeID)}>{Node}</a> {Words}
          </li>
        ))}
        {Others > 0 && <li>and {Others} more</li>}
      </ul>
    </div>
  );
}
