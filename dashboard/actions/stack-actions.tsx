/** The rollback of a stack, and the cancellation of its operations. The leader carries both out. */
import type { VNode } from "preact";

import type { OperationSummary } from "../../shared/docker-api/operation.js";
import type { RollbackPlan } from "../../shared/docker-api/release.js";
import { request } from "../api/requests.js";
import { RollbackSteps } from "../parts/rollback-plan.js";
import { ErrorNotice } from "../parts/status.js";
import { OPERATION_TITLES } from "../state/use-stack-operations.js";
import { Action, type Step } from "./action.js";

interface RollBackProps {
  readonly stack: string;
  /** The target release. Without it, the manager chooses the release, as for `skep rollback`. */
  readonly to?: number;
}

export function RollBackStack({ stack, to }: RollBackProps): VNode {
  const begin = async (): Promise<Step> => confirmRollback(await planRollback(stack, to));
  if (to === undefined) return <Action label="Roll back" subject={stack} begin={begin} />;
  return <Action label="Restore" subject={`release ${to}`} begin={begin} />;
}

function planRollback(stack: string, to: number | undefined): Promise<RollbackPlan> {
  const body = to === undefined ? {} : { To: to };
  return request("POST /skep/v1/stacks/:id/rollback/plan", { id: stack, body });
}

function confirmRollback(plan: RollbackPlan, problem?: string): Step {
  const { Number: to, Stack: stack } = plan.Target;
  // A second click after a lost answer has the same id, so it begins no second rollback.
  const deployment = crypto.randomUUID();
  return {
    content: (
      <>
        <ErrorNotice text={problem} />
        <RollbackSteps plan={plan} />
      </>
    ),
    button: "Apply",
    async submit() {
      const present = await planRollback(stack, to);
      if (effectOf(present) !== effectOf(plan))
        return confirmRollback(present, "The stack has changed meanwhile. This is the new plan.");
      await request("POST /skep/v1/stacks/:id/deployments/:deployment/start", {
        id: stack,
        deployment,
        body: { Rollback: { To: to } },
      });
      return undefined;
    },
  };
}

function effectOf({ Files, Remove, Services }: RollbackPlan): string {
  return JSON.stringify([
    Files,
    Remove,
    Services.map(({ Differences, Name }) => [Name, Differences]),
  ]);
}

export function StopOperation({ operation }: { readonly operation: OperationSummary }): VNode {
  const { ID, Kind, Subject } = operation;
  const noun = (OPERATION_TITLES[Kind] ?? Kind).toLowerCase();
  const effect =
    Kind === "watch"
      ? "The release stays, and Skep no longer undoes it if it fails."
      : `The ${noun} stops before its next service, and undoes nothing. Updates and migrations that have begun go on.`;
  const step: Step = {
    content: <p>{effect}</p>,
    button: `Stop the ${noun}`,
    submit: () => request("POST /skep/v1/operations/:id/cancel", { id: ID }),
  };
  return (
    <Action
      label="Stop"
      subject={`the ${noun} of ${Subject}`}
      begin={() => Promise.resolve(step)}
    />
  );
}
