/**
 * `npm run bench`, `demo`, `fuzz`, `lab`, `mutate`, `package`, `sim`, `soak`: installs packages and
 * builds, then runs the program.
 *
 * The program gets the arguments, terminal and signals of this process, which exits with its exit
 * code.
 */
import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { constants } from "node:os";
import { join } from "node:path";

import { ensureBuilt, ensureInstalled, ROOT, SetupError } from "./bootstrap.mjs";

/** @type {Record<string, string>} */
const PROGRAMS = {
  bench: "bench/main",
  demo: "deploy/demo/main",
  fuzz: "test/fuzz/main",
  lab: "deploy/lab/main",
  mutate: "test/sim/mutations/main",
  package: "deploy/package/main",
  sim: "test/sim/main",
  soak: "test/soak/main",
};

try {
  const [name = "", ...args] = process.argv.slice(2);
  start(name, args);
} catch (error) {
  if (!(error instanceof SetupError)) throw error;
  console.error(error.message);
  process.exitCode = 1;
}

/**
 * @param {string} name
 * @param {string[]} args
 */
function start(name, args) {
  const program = PROGRAMS[name];
  if (program === undefined)
    throw new SetupError(
      `no program "${name}": expected one of ${Object.keys(PROGRAMS).join(", ")}`,
    );
  if (!existsSync(join(ROOT, `${program}.ts`)))
    throw new SetupError(`"${name}" is not available: ${program}.ts does not exist`);
  ensureInstalled();
  ensureBuilt();
  const child = spawn(process.execPath, [join(ROOT, "dist", `${program}.js`), ...args], {
    stdio: "inherit",
  });
  // This process ends when the program does. A terminal sends Ctrl-C to both processes: forwarding
  // it would look like a second Ctrl-C, which means to stop immediately.
  process.on("SIGINT", () => undefined);
  for (const signal of /** @type {const} */ (["SIGTERM", "SIGHUP"]))
    process.on(signal, () => child.kill(signal));
  child.on("exit", (code, signal) => {
    process.exit(code ?? 128 + (signal === null ? 0 : constants.signals[signal]));
  });
}
