/** A host of a laboratory that reaches the others with the system's `ssh`. These run OpenSSH 10, with its penalties. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { storeContext, useContext } from "../../../cli/daemon/contexts.js";
import { runProgram } from "../../../deploy/lab/run-program.js";
import { sshdCommand } from "../../backups/sshd-command.js";
import { HOSTS, type TestCluster } from "../../e2e/cluster/test-cluster.js";
import { type CommandLine, commandLine } from "../../setup/command-line.js";

const LAPTOP = "host4";
const PASSPHRASE = "open sesame";

export class Laptop {
  readonly home: string;
  readonly #cluster: TestCluster;

  constructor(cluster: TestCluster) {
    this.#cluster = cluster;
    this.home = join(cluster.dir, "laptop");
  }

  async prepare(): Promise<void> {
    const { home } = this;
    mkdirSync(home);
    for (const [name, phrase] of Object.entries({ server: "", plain: "", locked: PASSPHRASE }))
      await runProgram(["ssh-keygen", "-q", "-t", "ed25519", "-N", phrase, "-f", join(home, name)]);
    this.write("known_hosts", `* ${this.#read("server.pub")}`);
    this.write("config", `UserKnownHostsFile ${home}/known_hosts\nIdentitiesOnly yes\n`);
    this.write("askpass", `#!/bin/sh\necho "$1" >>${home}/prompts\nsleep 3\necho ${PASSPHRASE}\n`);
    const settings = [
      `HostKey ${home}/server`,
      `AuthorizedKeysFile ${home}/plain.pub ${home}/locked.pub`,
      `SetEnv PATH=${this.#path}`,
      ...["StrictModes no", "PidFile none", "MaxSessions 1", "ForceCommand skep system dial-stdio"],
    ];
    const config = this.write("sshd_config", settings.join("\n"));
    const sshd = await sshdCommand(home);
    for (const host of HOSTS)
      await this.#cluster.run(host, [...sshd, "-f", config, "-E", join(home, `${host}.log`)]);
  }

  /**
   * Begins a new count of logins and prompts.
   * @param first is the first host of the context
   * @param loginToFirst a script, in which `$SSH "$@"` logs in
   */
  async reset(first: string, loginToFirst = 'exec $SSH "$@"'): Promise<void> {
    const names = new Set([first, ...HOSTS]);
    const hosts = [...names].map((name) => ({ name, nodeId: name, address: `ssh://${name}` }));
    const { ID: clusterId } = await this.#cluster.get<{ ID: string }>("/swarm");
    await storeContext({ HOME: this.home }, "lab", { name: "lab", clusterId, hosts });
    await useContext({ HOME: this.home }, "lab");
    this.write(
      "ssh",
      `#!/bin/bash
SSH="/usr/bin/ssh -F $HOME/config -i $HOME/$KEY"
case "$*" in *"-- ${first} skep"*) ${loginToFirst} ;; *) exec $SSH "$@" ;; esac\n`,
    );
    for (const name of ["prompts", ...HOSTS.map((host) => `${host}.log`)]) this.write(name, "");
  }

  /** A program in the home folder. With the `locked` key, a user types its passphrase for 3 s. */
  program(name: string, key: "plain" | "locked" = "plain"): CommandLine {
    const { home } = this;
    const asking = { SSH_ASKPASS: `${home}/askpass`, SSH_ASKPASS_REQUIRE: "force" };
    const env = { HOME: home, KEY: key, PATH: `${home}:${this.#path}` };
    // A new session does not have the terminal of the tests.
    const command = this.#cluster.lab.commandFor(LAPTOP, ["setsid", "-w", "env", "-C", home, name]);
    return commandLine(command, { ...env, ...(key === "locked" && asking) });
  }

  /** The matching lines in the log of each sshd. */
  count(pattern: RegExp): number[] {
    return HOSTS.map((host) => this.lines(`${host}.log`).filter((one) => pattern.test(one)).length);
  }

  lines(name: string): string[] {
    return this.#read(name).split("\n").filter(Boolean);
  }

  write(name: string, text: string): string {
    writeFileSync(join(this.home, name), text, { mode: 0o700 });
    return join(this.home, name);
  }

  get #path(): string {
    return this.#cluster.lab.environment()["PATH"]!;
  }

  #read(name: string): string {
    return readFileSync(join(this.home, name), "utf8");
  }
}
