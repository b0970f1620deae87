/** `skep node ps`: lists the tasks of nodes, by default of this one. */
import type { Task } from "../../../shared/docker-api/task.js";
import { ANY_ARGUMENTS, defineCommand } from "../../command.js";
import { PartialFailureError } from "../../errors.js";
import { namesOf } from "../../flags/completion-sources.js";
import { filterQuery, withFilter } from "../../flags/filter.js";
import { collectFailures } from "../../operations/for-each.js";
import { createNameResolver, IDS_AS_NAMES } from "../../output/name-resolver.js";
import { printTasks, TASK_LIST_FLAGS } from "../../output/task-list.js";
import { nodeReference } from "./self.js";

export const psCommand = defineCommand({
  name: "ps",
  summary: "List tasks running on one or more nodes, defaults to current node",
  synopsis: "[OPTIONS] [NODE...]",
  arguments: ANY_ARGUMENTS,
  completion: namesOf("node"),
  flags: TASK_LIST_FLAGS,
  async run({ client, stdout, clock }, { flags, args }) {
    const tasks: Task[] = [];
    const failures = await collectFailures(args.length === 0 ? ["self"] : args, async (input) => {
      const reference = await nodeReference(client, input);
      const { ID: nodeId } = await client.request("GET /nodes/:id", { id: reference });
      const filters = filterQuery(withFilter(flags.filter ?? {}, "node", nodeId));
      tasks.push(...(await client.request("GET /tasks", { query: { filters } })));
    });
    if (failures.length === 0 || tasks.length > 0) {
      const names = flags["no-resolve"] === true ? IDS_AS_NAMES : createNameResolver(client);
      await printTasks({ stdout, names, wallMs: clock.wallMs() }, tasks, flags);
    }
    if (failures.length > 0) throw new PartialFailureError(failures.map(({ message }) => message));
  },
});
