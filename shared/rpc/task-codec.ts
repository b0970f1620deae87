/** Tasks as the log, snapshots and assignments carry them (`proto/task.proto`). */
import type { TaskStatus } from "../model/task.js";
import { objectConverter, type ObjectRules } from "./object-codec.js";

export const TASK_RULES: ObjectRules = {
  "skep.state.v1.Task": {
    optionalLists: [
      "restartsAtMs",
      "addresses",
      "generics",
      "environment",
      "expectedAnswers",
      "inheritedVolumes",
    ],
  },
  "skep.state.v1.TaskStatus": { optionalLists: ["ports", "answers"] },
  "skep.state.v1.GenericShare": { optionalLists: ["names"] },
  "skep.state.v1.ContainerStatus": {
    fields: { isUnhealthy: { property: "isUnhealthy", read: trueOrAbsent, write: trueOrAbsent } },
  },
};

export const taskStatusConverter = objectConverter<TaskStatus>(
  "skep.state.v1.TaskStatus",
  TASK_RULES,
);

function trueOrAbsent(value: unknown): unknown {
  return value === true ? value : undefined;
}
