/**
 * A script in place of `ssh`, for one test. It leads each host's name to `skep system dial-stdio`, which
 * runs in this process.
 */
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { onTestFinished } from "vitest";

import { storeContext, useContext } from "../../cli/daemon/contexts.js";
import { runSkep } from "./run-skep.js";

const PIPE = `const s = require("net").connect(process.argv[1]); process.stdin.pipe(s).pipe(process.stdout)`;
const SSH = `#!/bin/sh
[ "$1" != -G ] || exec cat "$HOME/config"
options="$*"
while [ "$1" != -- ]; do shift; done
echo "$2" >>"$HOME/logins"
[ ! -e "$HOME/$2.sh" ] || . "$HOME/$2.sh"
[ -e "$HOME/$2" ] || { echo "No route to $2" >&2; exit 255; }
exec '${process.execPath}' -e '${PIPE}' "$HOME/$2"
`;

export class FakeSsh {
  readonly home = mkdtempSync(join(tmpdir(), "skep-home-"));
  readonly env = {
    HOME: this.home,
    SKEP_HOST: "",
    PATH: `${this.home}:${process.env["PATH"] ?? ""}`,
  };
  /** The open logins, with their hosts. */
  readonly sessions = new Map<Socket, string>();

  constructor() {
    writeFileSync(join(this.home, "ssh"), SSH, { mode: 0o755 });
    onTestFinished(() => rmSync(this.home, { recursive: true }));
  }

  /** The host of each attempt so far. */
  get logins(): string[] {
    return readFileSync(join(this.home, "logins"), "utf8").trim().split("\n");
  }

  addHost(name: string, socketPath: string): void {
    const server = createServer((stdio) => {
      this.sessions.set(stdio, name);
      stdio.on("error", () => undefined).on("close", () => this.sessions.delete(stdio));
      void runSkep(["system", "dial-stdio"], { socketPath, stdio });
    }).listen(join(this.home, name));
    onTestFinished(() => void server.close());
  }

  /** A host with an earlier release passes all bytes on. */
  addEarlierHost(name: string, socketPath: string): void {
    symlinkSync(socketPath, join(this.home, name));
  }

  /** @param script finds the arguments of `ssh` in `$options` */
  beforeLogin(name: string, script: string): void {
    writeFileSync(join(this.home, `${name}.sh`), script);
  }

  sessionsOf(name: string): Socket[] {
    return [...this.sessions].flatMap(([session, host]) => (host === name ? [session] : []));
  }

  /** The context is `shop`, and its cluster `c1`. */
  async useContext(names: readonly string[]): Promise<void> {
    const hosts = names.map((name) => ({ name, nodeId: name, address: `ssh://${name}` }));
    await storeContext(this.env, "shop", { name: "shop", clusterId: "c1", hosts });
    await useContext(this.env, "shop");
  }
}
