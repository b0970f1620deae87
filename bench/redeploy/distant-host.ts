/** An `ssh` whose connections to a host are delayed by a relay, because not every kernel has netem. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { finished, type Readable, type Writable } from "node:stream";

import type { Laboratory } from "../../deploy/lab/laboratory.js";
import { runProgram } from "../../deploy/lab/run-program.js";
import { prepareSshd } from "../sshd.js";

const ROUND_TRIP_MS = 50;

export interface DistantHost extends Disposable {
  /** For `--host`. */
  readonly address: string;
  /** Has the `ssh` that logs in there. */
  readonly programs: string;
}

export async function distantHost(
  lab: Laboratory,
  host: string,
  dir: string,
): Promise<DistantHost> {
  const programs = join(dir, "ssh");
  mkdirSync(programs);
  const { command, login } = await prepareSshd(lab, host, programs);
  const ssh = (await runProgram(["sh", "-c", "command -v ssh"])).trim();
  const script = `#!/bin/sh\nexec ${ssh} ${login.join(" ")} "$@"\n`;
  writeFileSync(join(programs, "ssh"), script, { mode: 0o755 });
  const server = createServer({ allowHalfOpen: true, noDelay: true }, (client) => {
    client.on("error", () => undefined);
    // The handshake of TCP takes a round trip, too.
    setTimeout(() => {
      const sshd = spawn(command[0], [...command.slice(1), "-i"], {
        stdio: ["pipe", "pipe", "ignore"],
      });
      sshd.stdin.on("error", () => undefined);
      relayLater(client, sshd.stdin);
      relayLater(sshd.stdout, client);
    }, ROUND_TRIP_MS);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  return {
    address: `ssh://root@127.0.0.1:${port}`,
    programs,
    [Symbol.dispose]: () => server.close(),
  };
}

/** The windows of SSH bound what is under way. */
function relayLater(from: Readable, to: Writable): void {
  from.on("data", (chunk: Buffer) => setTimeout(() => to.write(chunk), ROUND_TRIP_MS / 2));
  finished(from, { writable: false }, () => setTimeout(() => to.end(), ROUND_TRIP_MS / 2));
}
