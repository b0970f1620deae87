/** Debian's sshd on a host of a laboratory, with a key for root. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import type { Argv } from "../deploy/lab/host-command.js";
import type { Laboratory } from "../deploy/lab/laboratory.js";
import { runProgram } from "../deploy/lab/run-program.js";
import { provideDebianPackages } from "../deploy/provision/debian-packages.mjs";

const SSHD = { name: "sshd", packages: ["openssh-server", "libwrap0"] };
/** The host has its own `/etc` and `/run`. Root gets a shell that reads no files at its start. */
const START = `mount -t overlay -o "lowerdir=$0/usr:/usr" overlay /usr
  printf 'root:*:0:0::/:/bin/sh\\nsshd:*:990:990::/:/bin/false\\n' >/etc/passwd
  mkdir -p /run/sshd
  exec /usr/sbin/sshd "$@"`;

export interface Sshd {
  /** It goes to the background, or with a further `-i` serves one connection on its input and output. */
  readonly command: Argv;
  /** The options with which `ssh` logs in. */
  readonly login: readonly string[];
}

/** @param dir gets the keys */
export async function prepareSshd(lab: Laboratory, host: string, dir: string): Promise<Sshd> {
  const programs = await provideDebianPackages(SSHD);
  const [key, knownHosts] = [join(dir, "key"), join(dir, "known_hosts")];
  await runProgram(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key]);
  writeFileSync(knownHosts, `* ${await runProgram(["ssh-keygen", "-y", "-f", key])}`);
  const settings = [
    `AuthorizedKeysFile=${key}.pub`,
    "StrictModes=no",
    `SetEnv=PATH=${lab.environment()["PATH"] ?? ""}`,
  ];
  const flags = ["-f", "/dev/null", "-h", key, ...settings.map((one) => `-o${one}`)];
  return {
    command: lab.commandFor(host, ["unshare", "--mount", "sh", "-ec", START, programs, ...flags]),
    login: ["-F", "none", "-i", key, `-oUserKnownHostsFile=${knownHosts}`],
  };
}
