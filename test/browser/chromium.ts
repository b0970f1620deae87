/** The machine's Chromium, for tests and benchmarks. As root on Debian it is installed if need be. */
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";

import { type Browser, chromium } from "playwright-core";

import { hasApt } from "../../deploy/provision/apt.mjs";
import { installMissing } from "../../deploy/provision/packages.mjs";

const NAMES = ["chromium", "chromium-browser", "google-chrome"];
/** It finds no other host, whatever it or a page tries. */
const OFFLINE = [
  "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
  "--no-proxy-server",
  "--disable-quic",
];

/** Why there can be none; undefined if there can. */
export function chromiumObstacle(): string | undefined {
  const canInstall = process.getuid?.() === 0 && hasApt();
  return canInstall || findChromium() !== undefined
    ? undefined
    : "there is no Chromium on the PATH";
}

export async function provideChromium(): Promise<void> {
  if (findChromium() === undefined)
    await installMissing([{ name: "chromium", files: [] }], console.error);
}

export async function launchChromium(): Promise<Browser> {
  await provideChromium();
  return await chromium.launch({
    executablePath: findChromium() ?? "",
    args: [...OFFLINE, "--disable-gpu"],
  });
}

function findChromium(): string | undefined {
  const folders = (process.env["PATH"] ?? "").split(delimiter);
  return NAMES.flatMap((name) => folders.map((folder) => join(folder, name))).find((path) =>
    existsSync(path),
  );
}
