/** `skep service explain`: a service's state, pending conditions and next steps. */
import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { parseResponse } from "../../daemon/client.js";
import { CLI_FEATURES } from "../../features/features.js";
import { namesOf } from "../../flags/completion-sources.js";
import { printResponse, RESPONSE_FORMAT_FLAGS } from "../../output/print-response.js";

export const explainCommand = defineCommand({
  name: "explain",
  summary: "Explain the state of a service, and show the next steps",
  synopsis: "[OPTIONS] SERVICE",
  arguments: ONE_ARGUMENT,
  completion: namesOf("service"),
  flags: RESPONSE_FORMAT_FLAGS,
  async run({ client, stdout }, { flags, args }) {
    const [reference = ""] = args;
    const body = await client.requestText("GET /skep/v1/services/:id/explain", { id: reference });
    await printResponse(stdout, flags.format, {
      body,
      loadSchema: async () =>
        (await import("../../../shared/docker-api/plan-and-explain.js")).ServiceExplanation,
      renderPage: async () => {
        const { serviceExplanationPage } = await import("../../output/explanation-page.js");
        const { failureLines } = await import("../../output/failure-details.js");
        const explained = parseResponse(body);
        const ofFeatures = await Promise.all(
          CLI_FEATURES.flatMap(({ explanationLines }) => explanationLines?.(explained) ?? []),
        );
        const failure = await failureLines(client, explained);
        return serviceExplanationPage(explained, ofFeatures.flat(), failure);
      },
    });
  },
});
