/** The examples of `--help`. A page shows those that run its command. */
import type { Example } from "../command.js";
import { CLI_FEATURES } from "../features/features.js";
import { DATA_EXAMPLES } from "./examples/data.js";
import { HOST_EXAMPLES } from "./examples/hosts.js";
import { PROJECT_EXAMPLES } from "./examples/projects.js";
import { FIRST_SERVICE_EXAMPLES, SERVICE_EXAMPLES } from "./examples/services.js";

export const EXAMPLES: readonly Example[] = [
  ...PROJECT_EXAMPLES,
  ...FIRST_SERVICE_EXAMPLES,
  ...CLI_FEATURES.flatMap(({ examples = [] }) => examples),
  ...SERVICE_EXAMPLES,
  ...HOST_EXAMPLES,
  ...DATA_EXAMPLES,
];

/** @param path of a command or of a group, such as `skep service` */
export function examplesOf(path: string): readonly Example[] {
  const runsIt = new RegExp(`${path}(?![\\w-])`);
  return EXAMPLES.filter(([, line]) => runsIt.test(line));
}
