/** Three managers with autolock: restarts, rotated and lost keys, and what is readable on their disks. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { readdir, readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import type { CommandResult } from "../../setup/command-line.js";
import { dockerCommand } from "../../setup/docker-command.js";
import { describeIf } from "../../setup/requirements.js";
import { eventuallyPasses } from "../eventually.js";
import { managerAddress, nodesOf } from "../nodes.js";
import { SkepdProcess } from "../skepd-process.js";
import { taskCommands } from "../task-processes.js";

const LOCKED = "Swarm is encrypted and needs to be unlocked before it can be used.";
const SECRET = "correct horse battery staple";

const obstacle = dockerCommand("") === undefined ? "there is no docker command line" : undefined;

describeIf("three managers with autolock", obstacle, () => {
  const folder = mkdtempSync(join(tmpdir(), "skep-autolock-"));
  const [passphrase, backup] = [join(folder, "passphrase"), join(folder, "swarm.backup")];
  let hosts: SkepdProcess[] = [];
  let [a, b, c] = hosts as [SkepdProcess, SkepdProcess, SkepdProcess];

  beforeAll(async () => {
    const names = ["host-a", "host-b", "host-c"];
    const started = names.map((hostname) => SkepdProcess.start({ engine: "process", hostname }));
    hosts = await Promise.all(started);
    [a, b, c] = hosts as [SkepdProcess, SkepdProcess, SkepdProcess];
  });

  afterAll(async () => {
    for (const host of hosts) await host[Symbol.asyncDispose]();
    rmSync(folder, { recursive: true, force: true });
  });

  const unlockKey = (host: SkepdProcess): Promise<string> =>
    host.skep.output(["swarm", "unlock-key", "--quiet"]);

  const unlock = (host: SkepdProcess, key: string): Promise<CommandResult> =>
    host.docker.run(["swarm", "unlock"], `${key}\n`);

  async function joinAsManager(host: SkepdProcess): Promise<void> {
    const token = await a.skep.output(["swarm", "join-token", "--quiet", "manager"]);
    await host.skep.output(["swarm", "join", "--token", token, await managerAddress(a)]);
  }

  async function expectManagers(): Promise<void> {
    await eventuallyPasses(async () => {
      const nodes = await nodesOf(a);
      expect(nodes.map((line) => line.split(" ").slice(1).join(" ")).sort()).toEqual([
        "host-a Ready",
        "host-b Ready",
        "host-c Ready",
      ]);
      expect(nodes.filter((line) => /^(Leader|Reachable) /.test(line))).toHaveLength(3);
    });
  }

  test("a swarm without autolock is locked by docker, and new managers are, too", async () => {
    await a.skep.output(["swarm", "init"]);
    await joinAsManager(b);
    await eventuallyPasses(async () => {
      const updated = await a.docker.run(["swarm", "update", "--autolock=true"]);
      expect([updated.code, updated.stdout]).toEqual([0, expect.stringContaining("SWMKEY-1-")]);
    });
    await joinAsManager(c);
    await expectManagers();
    const file = join(folder, "secret");
    writeFileSync(file, SECRET);
    await a.skep.output(["secret", "create", "key", file]);
    const service = ["service", "create", "--detach", "--name", "web", "--mode", "global"];
    await a.skep.output([...service, "none", "sleep", "10000"]);
    await eventuallyPasses(async () => expect(await taskCommands(c.dataDir)).toHaveLength(1));
  });

  test("a restarted manager says everywhere that it is locked, and its tasks run on", async () => {
    const tasks = await taskCommands(c.dataDir);
    const former = await unlockKey(a);
    await c.kill();
    await a.docker.output(["swarm", "unlock-key", "--rotate"]);
    await c.start();
    expect(await c.docker.output(["info", "--format", "{{.Swarm.LocalNodeState}}"])).toBe("locked");
    for (const program of [c.docker, c.skep]) {
      const refused = await program.run(["node", "ls"]);
      expect([refused.code, refused.stderr]).toEqual([1, expect.stringContaining(LOCKED)]);
    }
    const ready = await c.call({ path: "/readyz" });
    expect([ready.status, ready.text]).toEqual([503, expect.stringContaining(LOCKED)]);
    expect(await taskCommands(c.dataDir)).toEqual(tasks);
    await eventuallyPasses(async () => {
      expect((await nodesOf(a)).join("\n")).toContain("Locked host-c");
    });

    // It stopped before the rotation, so that it still has the former key.
    const wrong = await unlock(c, await unlockKey(a));
    expect([wrong.code, wrong.stderr]).toEqual([
      1,
      expect.stringContaining("invalid key provided"),
    ]);
    expect(await unlock(c, former)).toMatchObject({ code: 0, stderr: "" });
    await expectManagers();
    expect(await taskCommands(c.dataDir)).toEqual(tasks);
  });

  test("no disk and no backup shows a secret of the cluster", async () => {
    writeFileSync(passphrase, "hunter2\n");
    await b.skep.output(["swarm", "backup", "--passphrase-file", passphrase, backup]);
    const tokens = ["worker", "manager"].map((role) =>
      a.skep.output(["swarm", "join-token", "--quiet", role]),
    );
    const secrets = [SECRET, Buffer.from(SECRET).toString("base64"), "BEGIN PRIVATE KEY"];
    secrets.push(await unlockKey(a), ...(await Promise.all(tokens)));
    for (const text of await filesOf([...hosts.map(({ dataDir }) => dataDir), backup])) {
      for (const secret of secrets) expect(text.includes(secret)).toBe(false);
    }
  });

  test("with a lost key a manager leaves by force, and can join again or restore a backup", async () => {
    await c.kill();
    await a.skep.output(["swarm", "unlock-key", "--rotate"]);
    await c.start();
    expect((await unlock(c, await unlockKey(a))).code).toBe(1);
    await c.skep.output(["swarm", "leave", "--force"]);
    const restore = ["swarm", "restore", "--passphrase-file", passphrase, backup];
    expect(await c.skep.output(restore)).toContain(await unlockKey(c));
    expect(await c.skep.output(["secret", "ls", "--format", "{{.Name}}"])).toBe("key");
    await c.skep.output(["swarm", "leave", "--force"]);

    await a.skep.output(["node", "demote", "host-c"]);
    await a.skep.output(["node", "rm", "--force", "host-c"]);
    await joinAsManager(c);
    await expectManagers();
  });
});

async function filesOf(paths: readonly string[]): Promise<string[]> {
  const texts: string[] = [];
  for (const path of paths) {
    const entries = await readdir(path, { recursive: true, withFileTypes: true }).catch(() => []);
    const files = entries
      .filter((one) => one.isFile())
      .map((one) => join(one.parentPath, one.name));
    for (const file of entries.length === 0 ? [path] : files) {
      texts.push(await readFile(file, "latin1").catch(() => "")); // replaced meanwhile
    }
  }
  expect(texts.length).toBeGreaterThan(paths.length);
  return texts;
}
