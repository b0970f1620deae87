/** `skep node inspect`: nodes as JSON, through a template, or as a readable page. */
import { AT_LEAST_ONE_ARGUMENT, defineCommand } from "../../command.js";
import { parseResponse } from "../../daemon/client.js";
import { namesOf } from "../../flags/completion-sources.js";
import { INSPECT_FLAGS, printInspected } from "../../output/inspect.js";
import { nodeReference } from "./self.js";

export const inspectCommand = defineCommand({
  name: "inspect",
  summary: "Display detailed information on one or more nodes",
  synopsis: "[OPTIONS] self|NODE [NODE...]",
  arguments: AT_LEAST_ONE_ARGUMENT,
  completion: namesOf("node"),
  flags: INSPECT_FLAGS,
  async run({ client, stdout }, { flags, args }) {
    await printInspected(stdout, flags, {
      references: args,
      fetch: async (input) => {
        const reference = await nodeReference(client, input);
        return client.requestText("GET /nodes/:id", { id: reference });
      },
      type: "Node",
      renderPage: async (answer) => {
        const { nodePage } = await import("../../output/node-page.js");
        return nodePage(parseResponse(answer));
      },
    });
  },
});
