/** What a task has answered at its routes. The tasks of the next version are compared with it. */

/** The format of the state that has these answers, and the forwarded headers of a readiness path. */
export const ROUTE_ANSWERS_FORMAT = 10;

/** Each route costs a request when a task starts, and space in the task's status. */
export const ASKED_ROUTES_MAX = 10;

export interface RouteAnswer {
  /** As `routeAddress` gives it. */
  readonly address: string;
  /** An HTTP status below 500. */
  readonly status: number;
}

export function isSameAnswers(
  a: readonly RouteAnswer[] = [],
  b: readonly RouteAnswer[] = [],
): boolean {
  return (
    a.length === b.length &&
    a.every(({ address, status }, at) => address === b[at]?.address && status === b[at].status)
  );
}
