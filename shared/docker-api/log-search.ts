/** What Skep adds to Docker's routes for the logs of services and tasks. */

/** A response without this header comes from a release that ignores `earlier`, `grep` and `until`. */
export const LOG_SEARCH_HEADER = "x-skep-log-search";

/** Lines of a task that the store has forgotten have these details, because no route can resolve its id. */
export const EARLIER_DETAILS = {
  serviceName: "skep.service.name",
  slot: "skep.task.slot",
} as const;
