/** The check that finds the primary. Its labels are those of the container, so each revision has its own check. */
import { HOUR_MS } from "../../../core/time.js";
import { group } from "../setting.js";
import { DURATION, durationUpTo, matching } from "../syntax.js";
import { COMMAND, PATH, PORT, RETRIES } from "./ready.js";

const PERIOD = { ...DURATION, ...durationUpTo(HOUR_MS, "a duration from 100ms to 1h", 100) };

export const PRIMARY = group(
  {
    title: "Primary",
    page: "reference/postgres-details.md#other-replicated-databases",
    place: "container",
    labelPrefix: "skep.primary",
    flagPrefix: "primary",
    compose: { section: "service", key: "x-primary" },
    unknown: "refused",
  },
  {
    cmd: {
      summary: "A task is the primary while this command succeeds in it",
      syntax: COMMAND,
      role: "operator",
    },
    path: {
      summary: "A task is the primary while it answers this HTTP path with a status below 300",
      syntax: PATH,
      role: "operator",
    },
    port: {
      summary: "Port of the primary's path, or a port on which only the primary listens",
      syntax: PORT,
      role: "operator",
    },
    interval: {
      summary: "Time between primary checks",
      syntax: PERIOD,
      default: "500ms",
      role: "operator",
    },
    timeout: {
      summary: "Time that one primary check may take",
      syntax: PERIOD,
      default: "3s",
      role: "operator",
    },
    retries: {
      summary: "Unanswered checks in a row after which a task is no longer the primary",
      syntax: RETRIES,
      default: "3",
      role: "operator",
    },
    alias: {
      summary: "DNS name that leads only to the primary; without it, the service's own names do",
      syntax: matching(
        /^[a-z\d](?:[\w-]{0,61}[a-z\d])?$/i,
        "a name such as db-primary, without dots",
      ),
      role: "operator",
    },
  },
);
