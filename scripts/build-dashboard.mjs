/** Builds the dashboard into the files that `manager/features/dashboard/` serves. */
import { mkdirSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";

import { build } from "vite";

import { ROOT } from "./bootstrap.mjs";

/**
 * @param {string} folder
 * @param {import("vite").PluginOption[]} plugins
 */
export async function buildDashboard(folder, plugins) {
  const built = await build({
    ...{ root: join(ROOT, "dashboard"), base: "./", configFile: false, logLevel: "warn" },
    plugins,
    // The page is `/dashboard`, and its files are below it. Themes need CSS's `light-dark()`.
    build: {
      assetsDir: "dashboard",
      minify: false,
      write: false,
      target: ["chrome123", "firefox120", "safari17.5"],
    },
  });
  if (!("output" in built)) throw new Error("Vite has built no single bundle");
  mkdirSync(folder, { recursive: true });
  for (const file of built.output) {
    const content = file.type === "chunk" ? file.code : file.source;
    writeFileSync(join(folder, basename(file.fileName)), content);
  }
}
