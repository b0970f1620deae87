/** `--plan` of `service create` and `service update`: its flags, and the output of a plan. */
import type { JsonText } from "../../../shared/docker-api/json-text.js";
import type { ServicePlan } from "../../../shared/docker-api/plan-and-explain.js";
import { type CommandContext, printLine } from "../../context.js";
import { parseResponse } from "../../daemon/client.js";
import { UsageError } from "../../errors.js";
import { type FlagSet, type FlagValues, text } from "../../flags/flag.js";
import { toggle } from "../../flags/numbers.js";
import { printResponse } from "../../output/print-response.js";

export const PLAN_FLAGS = {
  format: text("With --plan: print it as 'json', or through a Go template"),
  plan: toggle("Show what would happen, and change nothing"),
} satisfies FlagSet;

/** @throws UsageError for a format without a plan, because the change would be made */
export function wantsPlan({ format, plan = false }: FlagValues<typeof PLAN_FLAGS>): boolean {
  if (!plan && format !== undefined) throw new UsageError("--format needs --plan");
  return plan;
}

export async function printPlan(
  { stdout, stderr }: CommandContext,
  body: JsonText<ServicePlan>,
  format: string | undefined,
): Promise<void> {
  const plan = parseResponse(body);
  for (const warning of plan.Warnings) printLine(stderr, warning);
  await printResponse(stdout, format, {
    body,
    loadSchema: async () =>
      (await import("../../../shared/docker-api/plan-and-explain.js")).ServicePlan,
    renderPage: async () => (await import("../../output/plan-page.js")).planPage(plan),
  });
}
