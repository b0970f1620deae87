/**
 * `skep task explain`: a task's history, pending conditions, and the next steps of its slot.
 */
import type { TaskExplanation } from "../../../shared/docker-api/plan-and-explain.js";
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
    const path = `/skep/v1/tasks/${encodeURIComponent(reference)}/explain`;
    const body = await client.callRaw("GET", path);
    await printResponse(stdout, flags.format, {
      body,
      loadSchema: async () =>
        (await import("../../../shared/docker-api/plan-and-explain.js")).TaskExplanation,
      renderPage: async () => {
        const { taskExplanationPage } = await import("../../output/explanation-page.js");
        return taskExplanationPage(parseResponse(body) as TaskExplanation, clock.wallMs());
      },
    });
  },
});
