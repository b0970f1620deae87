/** `skep stack ps`: lists the tasks of a stack. */
import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { PartialFailureError } from "../../errors.js";
import { namesOf } from "../../flags/completion-sources.js";
import { createNameResolver, IDS_AS_NAMES } from "../../output/name-resolver.js";
import { printTasks, TASK_LIST_FLAGS } from "../../output/task-list.js";
import { stackQuery } from "../../stacks/stack-objects.js";
import { resolveSelf } from "../node/self.js";

export const psCommand = defineCommand({
  name: "ps",
  summary: "List the tasks in the stack",
  synopsis: "[OPTIONS] STACK",
  arguments: ONE_ARGUMENT,
  completion: namesOf("stack"),
  flags: TASK_LIST_FLAGS,
  async run({ client, stdout, clock }, { flags, args: [stack = ""] }) {
    const filters = stackQuery(stack, await resolveSelf(client, flags.filter ?? {}));
    const tasks = await client.request("GET /tasks", { query: { filters } });
    if (tasks.length === 0) throw new PartialFailureError([`nothing found in stack: ${stack}`]);
    const names = flags["no-resolve"] === true ? IDS_AS_NAMES : createNameResolver(client);
    await printTasks({ stdout, names, wallMs: clock.wallMs() }, tasks, flags);
  },
});
