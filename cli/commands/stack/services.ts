/** `skep stack services`: lists the services of a stack. */
import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { printLine } from "../../context.js";
import { namesOf } from "../../flags/completion-sources.js";
import { stackQuery } from "../../stacks/stack-objects.js";
import { printServices, SERVICE_LIST_FLAGS } from "../service/ls.js";

export const servicesCommand = defineCommand({
  name: "services",
  summary: "List the services in the stack",
  synopsis: "[OPTIONS] STACK",
  arguments: ONE_ARGUMENT,
  completion: namesOf("stack"),
  flags: SERVICE_LIST_FLAGS,
  async run({ client, stdout, stderr }, { flags, args: [stack = ""] }) {
    const query = { filters: stackQuery(stack, flags.filter), status: true };
    const services = await client.request("GET /services", { query });
    if (services.length === 0) {
      printLine(stderr, `Nothing found in stack: ${stack}`);
      return;
    }
    const ids = flags.quiet === true ? "only" : "with-columns";
    await printServices({ client, stdout }, services, { format: flags.format, ids });
  },
});
