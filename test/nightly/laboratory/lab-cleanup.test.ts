// A laboratory leaves nothing behind, however it ends, and does not affect others.
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { afterEach, expect, test } from "vitest";

import { Laboratory } from "../../../deploy/lab/laboratory.js";
import { eventually, eventuallyPasses } from "../../e2e/eventually.js";
import { labFolder, NO_TRACES, processesBelow, survivors, tracesOf } from "../../e2e/lab-traces.js";
import { type CommandLine, commandLine, type RunningCommand } from "../../setup/command-line.js";
import { dockerCommand } from "../../setup/docker-command.js";
import { describeWithLab } from "../../setup/requirements.js";

const MAIN = fileURLToPath(new URL("../../../dist/deploy/lab/main.js", import.meta.url));
const LABORATORY = new URL("../../../dist/deploy/lab/laboratory.js", import.meta.url).href;
const IMAGE = "skep/busybox:1";

describeWithLab("a laboratory", () => {
  let dir = labFolder();

  afterEach(async () => {
    await Laboratory.clear(dir);
    dir = labFolder();
  });

  /** `npm run lab -- --dir DIR`, without npm. */
  function program(): CommandLine {
    return commandLine([process.execPath, MAIN], { ...process.env, SKEP_LAB_DIR: dir });
  }

  async function shell(args: readonly string[]): Promise<string> {
    const { stdout, stderr } = await program().run(args);
    return `${stdout}${stderr}`;
  }

  async function endedAfter(
    up: RunningCommand,
    pattern: RegExp,
    signal: NodeJS.Signals,
  ): Promise<number | null> {
    await up.waitForOutput(pattern);
    up.kill(signal);
    return (await up.finished).code;
  }

  test("up, use, down: nothing is left", async () => {
    const output = await shell(["up", "--hosts", "2", "--managers", "1"]);
    expect(output).toMatch(/cluster formed: 1 manager, 2 nodes ready/);
    expect(output).toContain(`export DOCKER_HOST=unix://${dir}/host1/skep.sock`);
    const lab = Laboratory.open(dir);
    const engine = dockerCommand(lab.host("host2").dockerSocket)!;
    await engine.output(["run", "--detach", "--restart", "always", IMAGE, "sleep", "10000"]);
    await engine.output(["run", "--detach", "--name", "paused", IMAGE, "sleep", "10000"]);
    await engine.output(["pause", "paused"]);
    await lab.pause("host1");
    expect(await shell(["status"])).toMatch(/^host1 .* paused \(pid \d+\)/m);
    const seen = processesBelow(dir);

    expect(await shell(["down"])).toBe(`removed the laboratory in ${dir}\n`);
    expect(tracesOf(dir)).toEqual(NO_TRACES);
    expect(survivors(seen)).toEqual([]);
    expect(await shell(["down"])).toBe(`there was no laboratory in ${dir}\n`);
  });

  test.each([
    ["after the first message", /hosts created and connected/],
    ["with daemons", /skepd started/],
  ])("up killed %s: down removes the incomplete laboratory", async (_when, pattern) => {
    const up = program().start(["up", "--hosts", "2", "--managers", "1"]);
    await endedAfter(up, pattern, "SIGKILL");
    const seen = processesBelow(dir);
    expect(await shell(["status"])).toMatch(/failed to start/);
    expect(await shell(["down"])).toBe(`removed the laboratory in ${dir}\n`);
    expect(tracesOf(dir)).toEqual(NO_TRACES);
    expect(survivors(seen)).toEqual([]);
  });

  test("up killed before its first message: the next up removes the rest", async () => {
    const up = program().start(["up", "--hosts", "2"]);
    await eventually("it began", () =>
      Promise.resolve(tracesOf(dir).cgroups.length > 0 ? "begun" : undefined),
    );
    up.kill("SIGKILL");
    await up.finished;
    const output = await shell(["up", "--hosts", "1"]);
    expect(output).toMatch(/^removing the remains of an earlier laboratory in /);
    expect(await shell(["status"])).toMatch(/^host1 .* in no cluster +0$/m);
  });

  test("up interrupted: it removes what it has created", async () => {
    const up = program().start(["up", "--hosts", "2"]);
    expect(await endedAfter(up, /engines started/, "SIGINT")).toBe(130);
    expect(tracesOf(dir)).toEqual(NO_TRACES);
  });

  test("clear works with a host, the processes or the folder missing", async () => {
    await Laboratory.up({ dir, hosts: 2 });
    const [one = 0] = processesBelow(dir).keys();
    process.kill(one, "SIGKILL");
    rmSync(dir, { recursive: true, force: true });
    expect(await Laboratory.clear(dir)).toBe("removed");
    expect(tracesOf(dir)).toEqual(NO_TRACES);
  });

  test("two laboratories are independent, and are removed separately", async () => {
    await using one = await Laboratory.up({ dir, hosts: 2, managers: 1 });
    const other = await Laboratory.up({ dir: labFolder(), hosts: 1 });
    // Outside its own namespaces, a laboratory has only files, cgroups and processes.
    expect(tracesOf(other.dir)).toMatchObject({ mounts: [], namespaces: [], links: [] });
    expect(other.host("host1").address).toBe(one.host("host1").address);
    const ids = (lab: Laboratory): Promise<string> =>
      dockerCommand(lab.host("host1").dockerSocket)!.output(["info", "--format", "{{.ID}}"]);
    expect(await ids(one)).not.toBe(await ids(other));
    await other.down();
    expect(tracesOf(other.dir).files).toEqual([]);
    const docker = dockerCommand(one.host("host1").skepSocket)!;
    expect(await docker.output(["node", "ls", "--format", "{{.Status}}"])).toBe("Ready\nReady");
  });

  test("live-restore: containers outlive their engine", async () => {
    await using lab = await Laboratory.up({ dir, hosts: 1, liveRestore: "on" });
    const engine = dockerCommand(lab.host("host1").dockerSocket)!;
    await engine.output(["run", "--detach", "--name", "kept", IMAGE, "sleep", "10000"]);
    const started = ["inspect", "--format", "{{.State.Running}} {{.State.StartedAt}}", "kept"];
    const before = await engine.output(started);
    await lab.kill("host1", "dockerd");
    await lab.start("host1", "dockerd");
    expect(await engine.output(started)).toBe(before);
  });

  test("a program that is killed: its laboratory is removed", async () => {
    const up = `const { Laboratory } = await import(${JSON.stringify(LABORATORY)});
      await Laboratory.up({ dir: ${JSON.stringify(dir)}, hosts: 1 });
      console.log("up");
      setInterval(() => undefined, 1000);`;
    const owner = commandLine([process.execPath, "--input-type=module"], process.env).start([
      ...["--eval", up],
    ]);
    await owner.waitForOutput(/up/);
    const seen = processesBelow(dir);
    expect(seen.size).toBeGreaterThan(0);
    owner.kill("SIGKILL");
    await eventuallyPasses(() => {
      expect(tracesOf(dir)).toEqual(NO_TRACES);
      expect(survivors(seen)).toEqual([]);
      return Promise.resolve();
    });
  });

  test("errors name the object and the remedy", async () => {
    expect(await shell(["status"])).toBe(`lab: there is no laboratory in ${dir}\n`);
    mkdirSync(dir);
    writeFileSync(join(dir, "mine"), "");
    expect(await shell(["up"])).toBe(`lab: ${dir} is not empty: choose an empty directory\n`);
    rmSync(dir, { recursive: true });
    await shell(["up", "--hosts", "1"]);
    const refusals: [string[], RegExp][] = [
      [["up"], /^lab: a laboratory is already running in .*: use it, or take it down first$/m],
      [["cut", "host7"], /^lab: unknown host "host7"; the hosts are host1$/m],
      [["mend", "host1"], /^lab: host1 is not cut off$/m],
      [["resume", "host1"], /^lab: host1 is not paused$/m],
      [["start", "host1", "skepd"], /^lab: skepd on host1 is already running \(pid \d+\)$/m],
      [["kill", "host1", "sshd"], /Allowed choices are skepd, dockerd/],
    ];
    for (const [args, pattern] of refusals) expect(await shell(args)).toMatch(pattern);
    await shell(["kill", "host1", "dockerd"]);
    expect(await shell(["kill", "host1", "dockerd"])).toBe(
      "lab: dockerd on host1 is not running\n",
    );
    await shell(["kill", "host1", "skepd"]);
    expect(await shell(["start", "host1", "skepd"])).toMatch(
      /^lab: skepd on host1 exited during startup; the end of .*skepd\.log:\n.*no Docker engine answers/s,
    );
  });
});
