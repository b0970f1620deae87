/** Hosts of a laboratory have no systemd, which tells `skepd` that its host shuts down. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { SKEPD } from "../../deploy/lab/built-programs.js";

/** @returns a `skepd` that takes its stop signal for a shutdown of the host */
export function skepdUnderSystemd(folder: string): string {
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, "systemctl"), "#!/bin/sh\necho stopping\n", { mode: 0o755 });
  const program = `process.env.INVOCATION_ID = "1";
    process.env.PATH = "${folder}:" + process.env.PATH;
    await import("${SKEPD}");`;
  writeFileSync(join(folder, "main.mjs"), program);
  return join(folder, "main.mjs");
}
