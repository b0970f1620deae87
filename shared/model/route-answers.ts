/** What a task has answered at its routes. The tasks of the next version are compared with it. */

/** The format of the state that has these answers, and the forwarded headers of a readiness path. */
export const ROUTE_ANSWERS_FORMAT = 10;

/**
 * At most this many routes are requested. Each costs a request when a task starts, and space in the
 * task's status.
 */
export const ASKED_ROUTES_MAX = 10;

/** No application means to give visitors these statuses. Django answers 400 to a name that `ALLOWED_HOSTS` lacks. */
export const REJECTED_REQUEST: readonly number[] = [400, 421];

export interface RouteAnswer {
  /** The route's address, as `routeAddress` gives it. */
  readonly address: string;
  /** An HTTP status below 500. */
  readonly status: number;
}

/** A server for WebSockets may reject every plain request, so a rejection counts only if it is new. */
export function isNewRejection(status: number, formerStatus: number | undefined): boolean {
  if (formerStatus === undefined || REJECTED_REQUEST.includes(formerStatus)) return false;
  return REJECTED_REQUEST.includes(status);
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
