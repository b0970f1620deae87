/** The npm package, installed as users do, and its `skepd` started by an ordinary user. */
import { spawn, spawnSync, type SpawnSyncReturns } from "node:child_process";
import { once } from "node:events";
import { chmodSync, cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { expect } from "vitest";

import { callApi } from "../setup/api-client.js";
import { eventually } from "./eventually.js";
import { killTaskProcesses } from "./task-processes.js";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));
const NOT_SOURCES = ["node_modules", "dist", ".git"];

/** `nobody`, if the tests run as root. */
const ORDINARY_USER = process.getuid?.() === 0 ? { uid: 65534, gid: 65534 } : {};

export class NpmPackage implements Disposable {
  readonly archive: string;
  readonly #folder = mkdtempSync(join(tmpdir(), "skep-package-"));

  /** Packs the programs as they are built, because other tests run them meanwhile. */
  constructor() {
    chmodSync(this.#folder, 0o755);
    npm(["pack", "--ignore-scripts", "--pack-destination", this.#folder], ROOT);
    const name = readdirSync(this.#folder).find((file) => file.endsWith(".tgz")) ?? "";
    this.archive = join(this.#folder, name);
  }

  /** @returns the folder of the programs */
  installLocally(name: string, source: readonly string[] = [this.archive]): string {
    const project = join(this.#folder, name);
    mkdirSync(project);
    npm(["install", "--prefix", project, ...source], project);
    return join(project, "node_modules", ".bin");
  }

  installGlobally(
    name = "global",
    source: readonly string[] = [this.archive],
    path?: string,
  ): string {
    const prefix = join(this.#folder, name);
    npm(["install", "--global", "--prefix", prefix, ...source], this.#folder, path);
    return join(prefix, "bin");
  }

  /** @returns the path of the package that npm builds from a git URL */
  packFrom(source: readonly string[], path?: string): string {
    const folder = mkdtempSync(join(this.#folder, "packed-"));
    npm(["pack", ...source], folder, path);
    return join(folder, readdirSync(folder)[0] ?? "");
  }

  /** A repository with the sources as they are now, committed or not. */
  repository(): string {
    const copy = mkdtempSync(join(this.#folder, "repository-"));
    const excluded = new Set(NOT_SOURCES.map((name) => join(ROOT, name)));
    cpSync(ROOT, copy, { recursive: true, filter: (path) => !excluded.has(path) });
    const identity = ["-c", "user.name=test", "-c", "user.email=test@localhost"];
    for (const args of [
      ["init", "-q"],
      ["add", "-A"],
      ["commit", "-q", "--no-verify", "-m", "all"],
    ])
      checked(spawnSync("git", [...identity, ...args], { cwd: copy, encoding: "utf8" }), "git");
    return copy;
  }

  [Symbol.dispose](): void {
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

/**
 * Fails on warnings about the version of Node too.
 * @param path the `PATH` in which npm and Node are found
 */
export function npm(
  args: readonly string[],
  cwd: string,
  path = process.env["PATH"],
): SpawnSyncReturns<string> {
  const env = {
    ...process.env,
    PATH: path,
    NODE_EXTRA_CA_CERTS: process.env["SKEP_TEST_EXTRA_CA_CERTS"],
    // `npm run --silent` passes its level on, and tests read what npm prints.
    npm_config_loglevel: "notice",
  };
  const result = spawnSync("npm", args, { cwd, env, encoding: "utf8" });
  checked(result, `npm ${args.join(" ")}`);
  expect(result.stderr).not.toContain("EBADENGINE");
  return result;
}

export function checked(
  { status, stdout, stderr }: SpawnSyncReturns<string>,
  command: string,
): string {
  if (status !== 0) throw new Error(`${command}: exit ${String(status)}: ${stderr}`);
  return stdout;
}

interface InstalledSkepd extends AsyncDisposable {
  skep(...args: readonly string[]): string;
}

export async function startSkepd(programs: string): Promise<InstalledSkepd> {
  const home = mkdtempSync(join(tmpdir(), "skep-home-"));
  chmodSync(home, 0o777);
  const [socketPath, dataDir] = [join(home, "skep.sock"), join(home, "data")];
  const env = { ...process.env, HOME: home, SKEP_HOST: `unix://${socketPath}` };
  const flags = ["--engine", "process", "--log-level", "warn", "--data-dir", dataDir];
  flags.push("--listen-addr", "127.0.0.1:0");
  const daemon = spawn(join(programs, "skepd"), [...flags, "--socket", socketPath], {
    ...{ cwd: home, env, ...ORDINARY_USER },
    stdio: ["ignore", "ignore", "inherit"],
  });
  await eventually("skepd answers", async () => {
    if (daemon.exitCode !== null) return "ended";
    return (await callApi(socketPath, { path: "/_ping" })).status === 200 ? "answers" : undefined;
  });
  return {
    skep: (...args) => {
      const options = { cwd: home, env, ...ORDINARY_USER, encoding: "utf8" } as const;
      return checked(spawnSync(join(programs, "skep"), args, options), `skep ${args.join(" ")}`);
    },
    async [Symbol.asyncDispose]() {
      const exited = once(daemon, "exit");
      if (daemon.kill("SIGTERM")) await exited;
      await killTaskProcesses(dataDir);
      rmSync(home, { recursive: true, force: true });
    },
  };
}
