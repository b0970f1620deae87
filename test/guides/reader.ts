/** Someone who follows a guide: a laptop with Docker and `skep`, and hosts with systemd that reach no registry. */
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

import { ensureImage, IMAGE } from "../../deploy/provision/image.mjs";
import { PrivateSystem } from "../e2e/private-system.js";
import { SshHosts } from "../e2e/ssh-hosts.js";
import { type CommandLine, commandLine } from "../setup/command-line.js";
import { finalScreen } from "./final-screen.js";

export const READER_OBSTACLE = PrivateSystem.obstacle ?? PrivateSystem.dockerObstacle;

const NAMES = "for n in 1 2 3 4; do echo 192.0.2.$n host$n; done >>/etc/hosts";
/** A user types the password, and the laptop cannot download Node.js. */
const SHELL = `mkdir -p /mnt/project; cd /mnt/project; export DOCKER_BUILDKIT=0
skep() {
  [ "$1" != cluster ] || set -- "$@" --sudo-password-file /mnt/password
  case $1\\ \${2-} in "cluster up" | "cluster add") set -- "$@" --node own ;; esac
  ${process.execPath} /mnt/bundle/cli/main.js "$@"
}`;

/** The output that the manual shows has lines of this width. */
const COLUMNS = 110;

export class Reader implements AsyncDisposable {
  readonly hosts: SshHosts;
  readonly names: readonly string[];

  /** All engines have `busybox`. The hosts are in no cluster yet. */
  static async start(count: number): Promise<Reader> {
    const reader = new Reader(await SshHosts.start(count), count);
    try {
      await reader.hosts.laptop.startDocker();
      await reader.run(NAMES);
      for (const name of reader.names) {
        await reader.hosts.on(name, `${NAMES}; systemctl start docker`);
        await ensureImage(reader.hosts.host(name).dockerSocket);
      }
      for (const name of ["laptop", ...reader.names])
        await reader.engineOf(name).output(["tag", IMAGE, "busybox"]);
      return reader;
    } catch (error) {
      await reader[Symbol.asyncDispose]();
      throw error;
    }
  }

  private constructor(hosts: SshHosts, count: number) {
    this.hosts = hosts;
    this.names = Array.from({ length: count }, (_, at) => `host${at + 1}`);
  }

  /** The project's directory, as this process sees it. */
  get project(): string {
    return join(this.hosts.laptop.share, "project");
  }

  write(name: string, text: string): void {
    mkdirSync(dirname(join(this.project, name)), { recursive: true });
    writeFileSync(join(this.project, name), text);
  }

  /** In the project's directory on the laptop. @throws Error at the first command that fails */
  run(script: string): Promise<string> {
    return this.hosts.program("bash").output(bashArguments(script));
  }

  /** As `run`, but returns what a terminal shows at the end, including the standard error. */
  async runInTerminal(script: string): Promise<string> {
    const args = bashArguments(`stty cols ${COLUMNS}\n${script}`);
    const { code, stdout } = await this.hosts.program("bash").startInTerminal(args).finished;
    const screen = finalScreen(stdout);
    if (code !== 0) throw new Error(`${script}: exit ${String(code)}: ${screen}`);
    return screen;
  }

  /** @param name of a host, or `laptop` */
  socketOf(name: string): string {
    return (name === "laptop" ? this.hosts.laptop : this.hosts.host(name)).dockerSocket;
  }

  engineOf(name: string): CommandLine {
    const env = { ...process.env, DOCKER_BUILDKIT: "0" };
    return commandLine(["docker", "--host", `unix://${this.socketOf(name)}`], env);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.hosts[Symbol.asyncDispose]();
  }
}

function bashArguments(script: string): string[] {
  return ["-eo", "pipefail", "-c", `${SHELL}\n${script}`];
}
