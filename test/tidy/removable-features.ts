/** Finds imports that would keep a feature from being removed by deleting its directories. */
import type { Finding, Tree } from "./source-tree.js";

/** Nothing else builds on these features. */
const REMOVABLE = ["autoscaling", "outside-monitor", "schedules"];

/** The directories that may have a directory with the name of such a feature. */
const PARENTS =
  /^(?:\w+\/features|bench(?:\/trouble)?|dashboard|deploy\/demo|test(?:\/\w+)?|worker)\/([^/]+)\//;

/** These files name the features, so a removal edits them. */
const LISTS = ["cli/features/features.ts", "node/features.ts", "shared/features/features.ts"];

export function importsOfRemovableFeatures(tree: Tree): Finding[] {
  return [...tree.values()]
    .filter(({ path }) => !LISTS.includes(path))
    .flatMap(({ imports, path }) =>
      imports
        .filter(({ target = "" }) => ![undefined, featureOf(path)].includes(featureOf(target)))
        .map(({ line, target }) => ({
          path,
          line,
          message: `imports ${target}: move this code into the feature, or let the feature declare it`,
        })),
    );
}

function featureOf(path: string): string | undefined {
  const directory = PARENTS.exec(path)?.[1];
  return REMOVABLE.find((name) => name === directory);
}
