/** npm 12, which refuses git URLs and install scripts by default, and prints other JSON. */
import { delimiter, join } from "node:path";

import { provideCached } from "../../deploy/provision/cache.mjs";
import { npm } from "../e2e/npm-package.js";

/** @returns a `PATH` that begins with that npm */
export async function pathWithNpm12(): Promise<string> {
  const folder = await provideCached("npm-12", (scratch) => {
    const prefix = join(scratch, "npm");
    npm(["install", "--prefix", prefix, "npm@12"], scratch);
    return Promise.resolve(prefix);
  });
  return [join(folder, "node_modules", ".bin"), process.env["PATH"]].join(delimiter);
}
