/** The settings that apply to all volumes of a service. */
import { group } from "../setting.js";
import type { Syntax } from "../syntax.js";

/** Without the short forms of `BOOLEAN`, which earlier releases do not read in this place. */
const TRUE_OR_FALSE: Syntax<boolean> = {
  expected: "true or false",
  notation: "boolean",
  parse: (text) => [true, false].find((value) => String(value) === text.trim()),
};

export const VOLUMES = group(
  {
    title: "Volumes",
    page: "services.md",
    place: "service",
    labelPrefix: "skep.volumes",
    unknown: "ignored",
    worksInDocker: true,
  },
  {
    stay: {
      summary: "Keep tasks on the node that has their volumes",
      syntax: TRUE_OR_FALSE,
      default: "true",
      role: "operator",
    },
  },
);
