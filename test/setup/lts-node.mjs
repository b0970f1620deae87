/** `lts-node.mjs MAJOR ARGUMENT…` runs that line of Node.js, for the gate's unit tests and the nightly tier's subject `lts`. */
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";

import { condaObstacle, nodeOfLine, provideConda } from "./conda.mjs";

const [major = "", ...args] = process.argv.slice(2);
const {
  CI: isCi,
  PATH: path,
  SKEP_TEST_ANY_NODE: takesAnyNode,
  SKEP_TEST_SUMMARY: summary,
} = process.env;
const reason = condaObstacle(nodeOfLine(major));
if (reason === undefined) {
  const folder = join(await provideConda(nodeOfLine(major)), "bin");
  // The `openssl` in that folder looks for this file where the packages were before they were moved.
  const settings = join(folder, "..", "ssl", "openssl.cnf");
  const env = { ...process.env, OPENSSL_CONF: settings, PATH: [folder, path].join(delimiter) };
  process.exitCode = spawnSync(join(folder, "node"), args, { env, stdio: "inherit" }).status ?? 1;
} else if (takesAnyNode === "true") {
  console.log(`These tests run on Node.js ${process.version}, because ${reason}.`);
  process.exitCode = spawnSync(process.execPath, args, { stdio: "inherit" }).status ?? 1;
} else if (isCi === "true" || summary === undefined) throw new Error(reason);
else {
  const skipped = [{ name: `Node.js ${major}`, reason }];
  writeFileSync(summary, JSON.stringify({ passed: 0, failures: [], skipped, files: [] }));
}
