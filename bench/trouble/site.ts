/** A cluster in the laboratory, as its administrator uses it. */
import { existsSync, mkdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import type { Client } from "../../cli/daemon/client.js";
import { apiOf } from "../../deploy/lab/form-cluster.js";
import type { Laboratory } from "../../deploy/lab/laboratory.js";
import { SWITCH } from "../../deploy/lab/layout.js";
import { runProgram } from "../../deploy/lab/run-program.js";
import { shellWord } from "../../shared/core/shell-word.js";
import { MINUTE_MS, SECOND_MS } from "../../shared/core/time.js";
import type { Clients } from "../../test/routes/clients.js";
import { createApp } from "../../test/routes/routed-app.js";
import { waitUntil } from "../wait-until.js";

/** A step that takes longer has failed. */
export const LIMIT_MS = 3 * MINUTE_MS;
export const IMAGE = "skep/busybox:1";
export const IDLE = "sleep 100000";
export const NEVER = new AbortController().signal;

export class Site {
  readonly lab: Laboratory;
  /** This host takes all commands. */
  readonly manager: string;
  /** The working directory of commands. Tasks have it as `/site`. */
  readonly folder: string;

  constructor(lab: Laboratory, manager: string, root: string) {
    this.lab = lab;
    this.manager = manager;
    this.folder = join(root, manager);
    mkdirSync(this.path("repository"), { recursive: true });
    this.write("password", "correct horse");
  }

  get api(): Client {
    return apiOf(this.lab.host(this.manager), AbortSignal.timeout(LIMIT_MS));
  }

  /** Runs a line in a shell whose `skep` reaches the cluster. */
  run(line: string): Promise<string> {
    const SKEP_HOST = `unix://${this.lab.host(this.manager).skepSocket}`;
    return this.#shell(SWITCH, line, { SKEP_HOST });
  }

  /** The shell is root's, and hosts may lack `sudo`. */
  runOn(host: string, line: string): Promise<string> {
    const DOCKER_HOST = `unix://${this.lab.host(host).dockerSocket}`;
    return this.#shell(host, `sudo() { "$@"; }; ${line}`, { DOCKER_HOST });
  }

  async createService(name: string, script: string, flags: readonly string[] = []): Promise<void> {
    const common = `--quiet --no-resolve-image --pull never --stop-signal KILL --mount type=bind,source=${shellWord(this.folder)},target=/site`;
    await this.run(
      `skep service create --name ${name} ${common} ${flags.join(" ")} ${IMAGE} sh -c ${shellWord(script)}`,
    );
  }

  /** Resolves once the manager's router answers for `NAME.test`. */
  async createWebApp(name: string, replicas: number, program?: string): Promise<Clients> {
    const host = `${name}.test`;
    const words = createApp(
      name,
      ["--pull=never", `--route=${host}:3000`, `--replicas=${replicas}`],
      program,
    );
    await this.run(`skep ${words.map(shellWord).join(" ")}`);
    const router = `${host}:443:${this.lab.host(this.manager).address}`;
    await this.run(
      `until curl -fsk --noproxy ${host} --resolve ${router} https://${host}/; do sleep 1; done`,
    );
    const rootFile = this.write(`${name}-root.pem`, await this.run("skep route ca"));
    return { lab: this.lab, from: SWITCH, routers: [this.manager], name: host, rootFile };
  }

  path(name: string): string {
    return join(this.folder, name);
  }

  /** @returns the file's path */
  write(name: string, text = ""): string {
    writeFileSync(this.path(name), text);
    return this.path(name);
  }

  remove(name: string): void {
    rmSync(this.path(name), { force: true });
  }

  /** Waits until a task has run `mkdir /site/NAME`. @returns when the first task did */
  async markedAtMs(name: string): Promise<number> {
    await waitUntil(() => Promise.resolve(existsSync(this.path(name))), LIMIT_MS, SECOND_MS);
    return statSync(this.path(name)).mtimeMs;
  }

  #shell(host: string, line: string, env: NodeJS.ProcessEnv): Promise<string> {
    const command = this.lab.commandFor(host, ["sh", "-ec", `cd "$0"; ${line}`, this.folder]);
    return runProgram(command, {
      env: { ...this.lab.environment(), ...env },
      signal: AbortSignal.timeout(LIMIT_MS),
    });
  }
}
