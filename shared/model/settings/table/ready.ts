/** The readiness check. Its labels are those of the container, so each revision has its own check. */
import { HOUR_MS } from "../../../core/time.js";
import { group } from "../setting.js";
import {
  anyText,
  DURATION,
  durationUpTo,
  jsonList,
  matching,
  numeric,
  oneOf,
  type Syntax,
} from "../syntax.js";

const WORDS = jsonList(anyText("words"));

/** A list in JSON runs without a shell, as in a Dockerfile. */
export const COMMAND: Syntax<readonly string[]> = {
  expected: "a command for the shell, or a list of a program and its arguments",
  notation: "command",
  mayHoldSecret: true,
  parse(text) {
    const words = WORDS.parse(text) ?? ["CMD-SHELL", text];
    // People copy the forms of a health check's `test`.
    const command = words[0] === "CMD" || words[0] === "CMD-SHELL" ? words.slice(1) : words;
    if (!command[0]?.trim() || command.join().includes("\0")) return undefined;
    return words[0] === "CMD-SHELL" ? ["/bin/sh", "-c", ...command] : command;
  },
};

export const PORT: Syntax<number> = {
  expected: "a port from 1 to 65535",
  parse: (text) => (/^[1-9]\d*$/.test(text) && Number(text) <= 65_535 ? Number(text) : undefined),
};

/** A path counts as a secret, because its query may have a token. */
export const PATH: Syntax<string> = {
  ...matching(/^\/[!-~]{0,255}$/, "a path such as /up, without a host or spaces"),
  mayHoldSecret: true,
};

export const RETRIES = numeric(/^[1-9]\d{0,2}$/, "a number from 1 to 999");

const PERIOD = { ...DURATION, ...durationUpTo(HOUR_MS, "a duration from 1s to 1h") };

export const READY = group(
  {
    title: "Readiness",
    page: "guides/zero-downtime.md",
    place: "container",
    labelPrefix: "skep.ready",
    flagPrefix: "ready",
    compose: { section: "service", key: "x-ready" },
    unknown: "refused",
  },
  {
    cmd: {
      summary: "A task is ready while this command succeeds in it",
      syntax: COMMAND,
      role: "operator",
    },
    path: {
      summary: "A task is ready while it answers this HTTP path with a status below 400",
      syntax: PATH,
      role: "operator",
    },
    port: {
      summary: "A task is ready while this port accepts connections; also the port of the path",
      syntax: PORT,
      role: "operator",
    },
    interval: {
      summary: "Time between readiness checks",
      syntax: PERIOD,
      default: "5s",
      role: "operator",
    },
    timeout: {
      summary: "Time that one readiness check may take",
      syntax: PERIOD,
      default: "5s",
      role: "operator",
    },
    retries: {
      summary: "Failed checks in a row after which a task is no longer ready",
      syntax: RETRIES,
      default: "3",
      role: "operator",
    },
    compare: {
      summary:
        "A new version is ready only once it answers the routes that the version before answered",
      syntax: oneOf("on", "off"),
      default: "on",
      role: "operator",
    },
    deadline: {
      summary: "Fail an update whose task is not ready for this long",
      syntax: DURATION,
      role: "operator",
    },
  },
);
