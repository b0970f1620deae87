/** Finds imports of a feature by the core of a manager, which would keep the feature from being removed. */
import { areaOf, type Finding, isTest, type Tree } from "./source-tree.js";

const FEATURES = "manager/features/";

export function featuresInCore(tree: Tree): Finding[] {
  return [...tree.values()]
    .filter(({ path }) => areaOf(path) === "manager" && !path.startsWith(FEATURES) && !isTest(path))
    .flatMap(({ imports, path }) =>
      imports
        .filter(
          ({ target = "" }) => target.startsWith(FEATURES) && !takesDeclarations(path, target),
        )
        .map(({ line, target }) => ({
          path,
          line,
          message: `imports ${target}: let the feature declare what the core needs`,
        })),
    );
}

/** The files at the top of `manager/` get the declarations, and hand them to the core. */
function takesDeclarations(path: string, target: string): boolean {
  return /^manager\/[^/]+$/.test(path) && target === `${FEATURES}feature.ts`;
}
