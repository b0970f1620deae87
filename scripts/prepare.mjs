/**
 * npm's `prepare` script: sets git's hooks and bundles the programs. `npm publish` and `npm pack` run it
 * also in a fresh clone, so it first installs the packages that are missing.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";

import { ensureInstalled, exitOnSetupError, ROOT, SetupError } from "./bootstrap.mjs";

exitOnSetupError(() => {
  refuseGlobalBuild();
  ensureInstalled();
});
await import("./install-hooks.mjs");
await import("./bundle.mjs");

/** For a git URL, npm would report success, and leave a link to a temporary clone that it has deleted. */
function refuseGlobalBuild() {
  if (process.env["npm_config_global"] === "true" && !existsSync(join(ROOT, "node_modules")))
    throw new SetupError(
      "npm cannot build Skep during a global installation. Run `npm pack --allow-git=all` with the same git URL or directory, and then `npm install --global ./skep-*.tgz`.",
    );
}
