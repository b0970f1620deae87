/** The settings of a volume's standby. */
import { HOUR_MS, SECOND_MS } from "../../../core/time.js";
import { group, VOLUME } from "../setting.js";
import { BOOLEAN, durationUpTo } from "../syntax.js";

/** A standby has aged by the time its primary counts as lost, so a lower limit would rarely let it start. */
const MAX_AGE_MIN_MS = 30 * SECOND_MS;

export const STANDBY = group(
  {
    title: "Standbys",
    page: "guides/standbys.md",
    place: "service",
    labelPrefix: `skep.standby.${VOLUME}`,
    compose: { section: "volume", key: "x-standby" },
    unknown: "refused",
    isTrimmed: true,
  },
  {
    enabled: {
      summary: "Keep a copy on another host, on which the services start if their host is lost",
      // With the notation of a flag, the value false would set no label.
      syntax: { ...BOOLEAN, notation: "boolean-or-text" },
      role: "operator",
      flag: "standby",
      hasOwnNotation: true,
    },
    max_age: {
      summary: "Start an older standby only on request",
      syntax: durationUpTo(
        500 * HOUR_MS,
        "a duration from 30s to 500h, such as 5m",
        MAX_AGE_MIN_MS,
      ),
      default: "1m",
      role: "operator",
      flag: "standby-max-age",
      hasOwnNotation: true,
    },
  },
);
