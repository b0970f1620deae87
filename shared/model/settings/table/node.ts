/** The settings of a node. */
import { group } from "../setting.js";
import { anyText } from "../syntax.js";

export const NODE = group(
  {
    title: "Nodes",
    page: "reference/vms.md",
    place: "node",
    labelPrefix: "skep.replaces",
    main: "replaces",
    unknown: "ignored",
  },
  {
    replaces: {
      summary: "Take the place of these nodes",
      syntax: anyText("ids or hostnames, separated by commas"),
      role: "admin",
    },
  },
);
