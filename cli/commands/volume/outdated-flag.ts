/** The flag with which a rollback returns to volumes that the services have left. */
import type { FlagSet } from "../../flags/flag.js";
import { toggle } from "../../flags/numbers.js";

export const ALLOW_OUTDATED_FLAG = {
  "allow-outdated-volumes": toggle("Return to volumes that lack later writes"),
} satisfies FlagSet;
