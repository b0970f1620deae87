/** `/tasks`: lists and inspects tasks. */
import type { FastifyInstance } from "fastify";

import { parseFilters } from "../../lookup/core/filters.js";
import { findTask } from "../../lookup/core/find-object.js";
import { selectTasks, TASK_FILTERS } from "../../lookup/core/select-objects.js";
import { showTask } from "../../services/core/show/show-task.js";
import { type ApiContext, readCommitted } from "../api-context.js";
import { pathId, queryText } from "../request-input.js";
import { serve } from "../route-handler.js";

export function serveTasks(app: FastifyInstance, context: ApiContext): void {
  serve(app, "GET /tasks", async (request) => {
    const filters = parseFilters(queryText(request, "filters"), TASK_FILTERS);
    return await readCommitted(context, (view) =>
      selectTasks(view, filters).map((task) => showTask(view, task)),
    );
  });

  serve(
    app,
    "GET /tasks/:id",
    async (request) =>
      await readCommitted(context, (view) => showTask(view, findTask(view, pathId(request)))),
  );
}
