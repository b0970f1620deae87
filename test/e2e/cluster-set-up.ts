/** For the tests of `skep cluster up` on three hosts. */
import { expect } from "vitest";

import type { CommandResult } from "../setup/command-line.js";
import type { SshHosts } from "./ssh-hosts.js";

export const NAMES = ["host1", "host2", "host3"];
export const LOGINS = NAMES.map((name) => `admin@${name}`);
export const THREE_MANAGERS = /^(host[123] Ready (Leader|Reachable)\n?){3}$/;
/** What logins and the daemons write for themselves. */
const UNRELATED = /^\/var\/(log|lib\/(sudo|systemd|skep\/))|\.sudo_as_admin_successful$/;
export const BLOCK = `nft 'table inet own { chain in { type filter hook input priority 0; ip saddr 192.0.2.1 udp dport 4789 drop; }; }'`;
export const UNBLOCK = "nft delete table inet own";

export function expectSuccess({ code, stdout, stderr }: CommandResult): string {
  expect(code, stdout + stderr).toBe(0);
  return stdout;
}

export function nodes(hosts: SshHosts): Promise<string> {
  return hosts.skep.output([
    "node",
    "ls",
    "--format",
    "{{.Hostname}} {{.Status}} {{.ManagerStatus}}",
  ]);
}

/** The files, daemons and tables of the hosts. */
export function traces(hosts: SshHosts): Promise<unknown[]> {
  const running = "systemctl show -P MainPID skepd docker; nft list tables; id admin";
  return Promise.all(
    NAMES.map(async (name) => [
      hosts
        .host(name)
        .changes()
        .filter((path) => !UNRELATED.test(path)),
      await hosts.on(name, running),
    ]),
  );
}

export async function expectRefusal(
  hosts: SshHosts,
  run: () => Promise<CommandResult>,
  message: RegExp,
): Promise<void> {
  const before = await traces(hosts);
  expect(await run()).toMatchObject({ code: 1, stderr: expect.stringMatching(message) });
  expect(await traces(hosts)).toEqual(before);
}
