/**
 * `skep task explain`: a task's history, pending conditions, and the next steps of its slot.
 */
import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { parseResponse } from "../../daemon/client.js";
import { namesOf } from "../../flags/completion-sources.js";
import { printResponse, RESPONSE_FORMAT_FLAGS } from "../../output/print-response.js";

export const explainCommand = defineCommand({
  name: "explain",
  summary: "Explain the state and history of a task, and show the next steps",
  synopsis: "[OPTIONS] TASK",
  arguments: ONE_ARGUMENT,
  completion: namesOf("task"),
  flags: RESPONSE_FORMAT_FLAGS,
  async run({ client, stdout, clock }, { flags, args }) {
    const [reference = ""] = args;
    const body = await client.requestText("GET /skep/v1/tasks/:id/explain", { id: reference });
    await printResponse(stdout, flags.format, {
      body,
      loadSchema: async () =>
        (await import("../../../shared/docker-api/plan-and-explain.js")).TaskExplanation,
      renderPage: async () => {
        const { taskExplanationPage } = await import("../../output/explanation-page.js");
        return taskExplanationPage(parseResponse(body), clock.wallMs());
      },
    });
  },
});
