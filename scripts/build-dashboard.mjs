/** Builds the dashboard into the files that `manager/api/dashboard/` serves. */
import { mkdirSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { brotliCompressSync } from "node:zlib";

import { build } from "vite";

import { ROOT } from "./bootstrap.mjs";

/**
 * @param {string} folder
 * @returns {Promise<string[]>} the paths of the modules that it contains
 */
export async function buildDashboard(folder) {
  const built = await build({
    ...{ root: join(ROOT, "dashboard"), base: "./", configFile: false, logLevel: "warn" },
    // The page is `/dashboard`, and its files are below it. Themes need CSS's `light-dark()`.
    build: {
      assetsDir: "dashboard",
      write: false,
      target: ["chrome123", "firefox120", "safari17.5"],
    },
  });
  if (!("output" in built)) throw new Error("Vite has built no single bundle");
  mkdirSync(folder, { recursive: true });
  for (const file of built.output) {
    const content = file.type === "chunk" ? file.code : file.source;
    writeFileSync(join(folder, `${basename(file.fileName)}.br`), brotliCompressSync(content));
  }
  return built.output.flatMap((file) => (file.type === "chunk" ? file.moduleIds : []));
}
