/** What the commands for a volume's content share. */
import type { ArgumentCount } from "../../command.js";
import { namesOf } from "../../flags/completion-sources.js";
import { type FlagSet, text } from "../../flags/flag.js";

export const VOLUME_AND_FILE: ArgumentCount = { min: 2, max: 2 };

export const NODE_FLAG = {
  node: text("Node with the volume, if several nodes have one of this name", {
    completion: namesOf("node"),
  }),
} satisfies FlagSet;

export const COPY_FLAG = {
  copy: text("Id of the copy, as 'skep volume ls' shows it", { completion: namesOf("copy") }),
} satisfies FlagSet;
