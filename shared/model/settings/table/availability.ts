/** The minimum of ready tasks of a service. */
import { group } from "../setting.js";
import { numeric } from "../syntax.js";

export const AVAILABILITY = group(
  {
    title: "Minimum of ready tasks",
    page: "reference/task-details.md#the-minimum-of-ready-tasks",
    place: "service",
    labelPrefix: "skep.min-available",
    flagPrefix: "min-available",
    compose: { section: "service", key: "x-min-available" },
    main: "tasks",
    unknown: "refused",
  },
  {
    tasks: {
      summary:
        "Hold back updates, drains and moves that would leave fewer ready tasks (0 for none)",
      syntax: { ...numeric(/^(?:0|[1-9]\d{0,6})$/, "a number of tasks"), notation: "count" },
      default: "0",
      role: "operator",
    },
  },
);
