/** `skep service plan`: a dry run of `service create` and `service update` with the same flags. */
import type { JsonText } from "../../../shared/docker-api/json-text.js";
import type { ServicePlan } from "../../../shared/docker-api/plan-and-explain.js";
import {
  AT_LEAST_ONE_ARGUMENT,
  type CommandGroup,
  defineCommand,
  ONE_ARGUMENT,
} from "../../command.js";
import { type CommandContext, printLine } from "../../context.js";
import { parseResponse } from "../../daemon/client.js";
import { namesOf } from "../../flags/completion-sources.js";
import { updateRequest } from "../../operations/apply-update.js";
import { printResponse, RESPONSE_FORMAT_FLAGS } from "../../output/print-response.js";
import { createRequest } from "./create.js";
import { CREATE_FLAGS } from "./create-flags.js";
import { buildUpdate } from "./update.js";
import { UPDATE_COMMAND_FLAGS } from "./update-flags.js";

const planCreateCommand = defineCommand({
  name: "create",
  summary: "Show what `service create` would do with the same flags",
  synopsis: "[OPTIONS] IMAGE [COMMAND] [ARG...]",
  arguments: AT_LEAST_ONE_ARGUMENT,
  flags: { ...CREATE_FLAGS, ...RESPONSE_FORMAT_FLAGS },
  flagPosition: "before-arguments",
  async run(context, { flags, args }) {
    const { format, ...own } = flags;
    const call = await createRequest(context, own, args);
    const body = await context.client.requestText("POST /skep/v1/services/plan", call);
    await printPlan(context, body, format);
  },
});

const planUpdateCommand = defineCommand({
  name: "update",
  summary: "Show what `service update` would do with the same flags",
  synopsis: "[OPTIONS] SERVICE",
  arguments: ONE_ARGUMENT,
  completion: namesOf("service"),
  flags: { ...UPDATE_COMMAND_FLAGS, ...RESPONSE_FORMAT_FLAGS },
  async run(context, { flags, args }) {
    const { format, ...own } = flags;
    const [reference = ""] = args;
    const update = await buildUpdate(context, own, reference);
    const body = await context.client.requestText(
      "POST /skep/v1/services/:id/plan",
      updateRequest(update),
    );
    await printPlan(context, body, format);
  },
});

export const PLAN_COMMANDS: CommandGroup = {
  kind: "group",
  name: "plan",
  summary: "Show what creating or updating a service would do, without doing it",
  load: () => Promise.resolve([planCreateCommand, planUpdateCommand]),
};

async function printPlan(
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
