/** Two processes that keep a core busy each, until they are disposed of. */
import { spawn } from "node:child_process";

const LOOPS = 2;

export function startBusyLoops(): Disposable {
  // The kernel kills them when this process ends, in whatever way.
  const busy = ["--pdeathsig", "KILL", process.execPath, "-e", "for (;;);"];
  const children = Array.from({ length: LOOPS }, () => spawn("setpriv", busy, { stdio: "ignore" }));
  return { [Symbol.dispose]: () => children.forEach((child) => child.kill("SIGKILL")) };
}
