/** Runs `npm run demo` with all its files in one folder. Its processes are found by that path. */
import {
  type ChildProcessWithoutNullStreams,
  spawn,
  spawnSync,
  type SpawnSyncReturns,
} from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, readlinkSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { ROOT } from "../../../scripts/bootstrap.mjs";

const PROGRAM = join(ROOT, "dist", "deploy", "demo", "main.js");

export class DemoFolder implements Disposable {
  readonly #path = mkdtempSync(join(tmpdir(), "skep-demo-test-"));

  run(args: readonly string[], dockerHost?: string): SpawnSyncReturns<string> {
    const options = { env: this.#env(dockerHost), encoding: "utf8" } as const;
    return spawnSync(process.execPath, [PROGRAM, ...args], options);
  }

  start(args: readonly string[]): ChildProcessWithoutNullStreams {
    return spawn(process.execPath, [PROGRAM, ...args], { env: this.#env() });
  }

  killDaemon(name: string): void {
    for (const { pid, command } of processes()) {
      if (command.includes(`${this.#path}/`) && command.includes(`${name}.sock`))
        process.kill(pid, "SIGKILL");
    }
  }

  leftBehind(): { processes: string[]; files: string[] } {
    return {
      processes: processes()
        .filter(({ command, cwd }) => command.includes(this.#path) || cwd.startsWith(this.#path))
        .map(({ command }) => command),
      files: readdirSync(this.#path),
    };
  }

  [Symbol.dispose](): void {
    this.run(["--stop"]);
    rmSync(this.#path, { recursive: true, force: true });
  }

  #env(dockerHost = ""): NodeJS.ProcessEnv {
    return { ...process.env, TMPDIR: this.#path, DOCKER_HOST: dockerHost };
  }
}

function processes(): { pid: number; command: string; cwd: string }[] {
  return readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name))
    .flatMap((pid) => {
      try {
        const command = readFileSync(`/proc/${pid}/cmdline`, "utf8").replaceAll("\0", " ");
        return [{ pid: Number(pid), command, cwd: readlinkSync(`/proc/${pid}/cwd`) }];
      } catch {
        return []; // gone since it was listed
      }
    });
}
