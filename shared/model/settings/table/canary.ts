/** The settings of canaries. */
import { group } from "../setting.js";
import { DURATION, numeric, PERCENTAGE, type Syntax } from "../syntax.js";

/** The value has neither `*` nor braces, because a matcher of Caddy would not read them as text. */
const NAME_AND_VALUE = /^(?<name>[A-Za-z0-9][\w-]{0,63})(?:=|: ?)(?<value>[\w.~@+=:/-]{1,128})$/;

const HEADER: Syntax<{ readonly name: string; readonly value: string }> = {
  expected: "NAME=VALUE, with a value of letters, digits and . _ ~ @ + = : / -",
  mayHoldSecret: true,
  parse(text) {
    const { name, value } = NAME_AND_VALUE.exec(text)?.groups ?? {};
    return name === undefined || value === undefined ? undefined : { name, value };
  },
};

export const CANARY = group(
  {
    title: "Canaries",
    page: "guides/zero-downtime.md#try-a-release-on-some-visitors-first",
    place: "service",
    labelPrefix: "skep.canary",
    flagPrefix: "canary",
    // Compose refuses `canary`, and skips `x-canary`.
    compose: { section: "update", key: "x-canary", alias: "canary", implied: { replicas: "1" } },
    main: "count",
    unknown: "refused",
  },
  {
    count: {
      summary: "Hold updates at this many additional tasks until they are promoted (0 for none)",
      syntax: { ...numeric(/^(?:0|(?!0+$)\d{1,6})$/, "a number of tasks"), notation: "count" },
      default: "0",
      key: "replicas",
      role: "operator",
    },
    share: {
      summary: "Send this percentage of the requests to the canaries",
      syntax: PERCENTAGE,
      role: "operator",
    },
    header: {
      summary: "Send the requests with this header to the canaries (NAME=VALUE)",
      syntax: HEADER,
      role: "operator",
    },
    maxErrors: {
      summary: "Abort the canaries above this percentage of failed requests",
      syntax: PERCENTAGE,
      role: "operator",
    },
    promoteAfter: {
      summary:
        "Promote the canaries once they have worked for this time, and abort them if they fail",
      syntax: DURATION,
      role: "operator",
    },
    abortAfter: {
      summary: "Abort the canaries unless they are promoted within this time",
      syntax: DURATION,
      role: "operator",
    },
  },
);
