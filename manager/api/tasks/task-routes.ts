/** `/tasks`: lists and inspects tasks. */
import { readCommitted } from "../api-context.js";
import { parseFilters } from "../lookup/core/filters.js";
import { findTask } from "../lookup/core/find-object.js";
import { selectTasks, TASK_FILTERS } from "../lookup/core/select-objects.js";
import { pathId, queryText } from "../request-input.js";
import { type Route, route } from "../route.js";
import { showTask } from "../services/core/show/show-task.js";

export const taskRoutes: readonly Route[] = [
  route("GET /tasks", {
    role: "viewer",
    handle: async (request, context) => {
      const filters = parseFilters(queryText(request, "filters"), TASK_FILTERS);
      return await readCommitted(context, (view) =>
        selectTasks(view, filters).map((task) => showTask(view, task)),
      );
    },
  }),

  route("GET /tasks/:id", {
    role: "viewer",
    handle: async (request, context) =>
      await readCommitted(context, (view) => showTask(view, findTask(view, pathId(request)))),
  }),
];
