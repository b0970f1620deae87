/** What earlier releases do not know of routes. As leaders, they would drop or close such a route. */
import type { Account } from "../../../../shared/model/route-table.js";
import { ROUTES_FORMAT } from "../../../../shared/model/router.js";

/** The releases that read this format of the state know `sticky`, and names as people type them. */
export const STICKY_FORMAT = 9;

export const LIMITS_AND_MAINTENANCE_FORMAT = 10;

const NEWER_FORMS = [
  /,sticky(?:,|$)/,
  /\P{ASCII}/u,
  // A final dot.
  /(?:^|\/\/)[^/:,]*\.(?:[/:,]|$)/,
  // Upper case in the scheme or the host of a redirect.
  /,redirect=(?:\w+:\/\/)?[^/,]*[A-Z]/,
];

/** @param texts valid routes, as they were written */
export function formatOfRoutes(texts: readonly string[]): number {
  if (texts.some((text) => /,(?:max-body|timeout)=/.test(text)))
    return LIMITS_AND_MAINTENANCE_FORMAT;
  const isNewer = texts.some((text) => NEWER_FORMS.some((form) => form.test(text)));
  return isNewer ? STICKY_FORMAT : ROUTES_FORMAT;
}

export function hasNewerUserNames(accounts: readonly Account[]): boolean {
  return accounts.some(({ username }) => /[^\w.@+-]/.test(username));
}
