/** Hosts of a laboratory have no systemd, which gives `skepd` its CPU weight, and tells it that its host shuts down. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { SKEPD } from "../../deploy/lab/built-programs.js";

/** It weighs about five times as much as other processes, as `CPUWeight=500` of the unit does. */
const NICENESS = -7;
/** Where the kernel groups processes by session, the niceness of that group counts (sched(7)). */
const AUTOGROUP = "/proc/self/autogroup";

/** @returns a `skepd` that takes its stop signal for a shutdown of the host */
export function skepdUnderSystemd(folder: string): string {
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, "systemctl"), "#!/bin/sh\necho stopping\n", { mode: 0o755 });
  const program = `import { existsSync, writeFileSync } from "node:fs";
    import { setPriority } from "node:os";
    setPriority(${NICENESS});
    if (existsSync("${AUTOGROUP}")) writeFileSync("${AUTOGROUP}", "${NICENESS}");
    process.env.INVOCATION_ID = "1";
    process.env.PATH = "${folder}:" + process.env.PATH;
    await import("${SKEPD}");`;
  writeFileSync(join(folder, "main.mjs"), program);
  return join(folder, "main.mjs");
}
