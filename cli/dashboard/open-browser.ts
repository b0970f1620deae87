/** Opens an address in the user's browser, where there is a desktop. */
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import type { Environment } from "../daemon/endpoint.js";

/** The browser gets a private file that leads to `url`, because all users can read its arguments. */
export function openBrowser(url: string, env: Environment): void {
  const program = env["BROWSER"] ?? desktopOpener(env);
  if (!program) return;
  const folder = mkdtempSync(join(tmpdir(), "skep-dashboard-"));
  process.once("exit", () => rmSync(folder, { recursive: true, force: true }));
  const page = join(folder, "dashboard.html");
  writeFileSync(page, `<!doctype html><meta http-equiv="refresh" content="0; url=${url}">`);
  // If it fails, the user has the printed address.
  spawn(program, [page], { stdio: "ignore", detached: true })
    .on("error", () => undefined)
    .unref();
}

function desktopOpener(env: Environment): string | undefined {
  if (process.platform === "darwin") return "open";
  return (env["DISPLAY"] ?? env["WAYLAND_DISPLAY"]) === undefined ? undefined : "xdg-open";
}
