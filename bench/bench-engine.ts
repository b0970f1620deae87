/** The Docker engine for benchmarks: the tests' engine, started if none is running. */
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import type { Progress } from "./report.js";

export interface BenchEngine {
  readonly socket: string;
  stop(): Promise<void>;
}

/** Interface of `test/setup/engine.mjs`. */
interface EngineSetup {
  ensureEngine(options: {
    readonly log: Progress;
  }): Promise<
    | { readonly kind: "ready"; readonly socket: string; stop(): Promise<void> }
    | { readonly kind: "unavailable"; readonly reason: string }
  >;
}

/** @throws Error if no engine is running and none can be started */
export async function benchEngine(progress: Progress): Promise<BenchEngine> {
  // Two levels above `dist/bench/`, because files that are not compiled are only in the source
  // tree.
  const root = fileURLToPath(new URL("../..", import.meta.url));
  const path = join(root, "test", "setup", "engine.mjs");
  const setup = (await import(path)) as EngineSetup;
  const engine = await setup.ensureEngine({ log: progress });
  if (engine.kind === "unavailable") throw new Error(`no engine to measure on: ${engine.reason}`);
  return engine;
}
