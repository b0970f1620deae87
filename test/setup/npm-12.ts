/** npm 12, which refuses git URLs and install scripts by default, and prints other JSON. */
import { delimiter, join } from "node:path";

import { provideCached } from "../../deploy/provision/cache.mjs";
import { npm } from "../e2e/npm-package.js";
import { nodeOfLine, provideConda } from "./conda.mjs";

/** npm 12 does not run on Node.js 20. */
export const NODE_FOR_NPM_12 = nodeOfLine("24");

/** @returns a `PATH` that begins with that npm and its Node.js */
export async function pathWithNpm12(): Promise<string> {
  const node = join(await provideConda(NODE_FOR_NPM_12), "bin");
  const path = [node, process.env["PATH"]].join(delimiter);
  const folder = await provideCached("npm-12", (scratch) => {
    const prefix = join(scratch, "npm");
    npm(["install", "--prefix", prefix, "npm@12"], scratch, path);
    return Promise.resolve(prefix);
  });
  return [join(folder, "node_modules", ".bin"), path].join(delimiter);
}
