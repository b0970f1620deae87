/** For how long the leader watches a service after a release has changed it. */
import { HOUR_MS, MINUTE_MS } from "../../../core/time.js";
import { group } from "../setting.js";
import { durationUpTo, type Syntax } from "../syntax.js";

/** A shorter watch would end before it could reach a verdict. */
const LENGTH = durationUpTo(HOUR_MS, "a duration from 1m to 1h, or off", MINUTE_MS);

const LENGTH_OR_OFF: Syntax<number> = {
  ...LENGTH,
  parse: (text) => (text === "off" ? 0 : LENGTH.parse(text)),
};

export const WATCH = group(
  {
    title: "The watch of a release",
    page: "reference/release-details.md#the-watch",
    place: "service",
    labelPrefix: "skep.watch",
    compose: { section: "service", key: "x-watch" },
    main: "duration",
    unknown: "refused",
  },
  {
    duration: {
      summary: "Watch the service for this time after a release has changed it",
      syntax: LENGTH_OR_OFF,
      default: "5m",
      role: "operator",
    },
  },
);
