/** `skep secret` and `skep config`, against the API. */
import { afterAll, beforeAll, describe, expect, test } from "vitest";

import { ApiFixture, TASK_TEMPLATE } from "../../../test/setup/api-fixture.js";
import { FakeDaemon } from "../../../test/setup/fake-daemon.js";
import { runSkep, type SkepOptions, type SkepRun } from "../../../test/setup/run-skep.js";

let api: ApiFixture;
beforeAll(async () => {
  api = await ApiFixture.start();
});
afterAll(async () => {
  await api[Symbol.asyncDispose]();
});

function skep(args: string, options: Partial<SkepOptions> = {}): Promise<SkepRun> {
  return runSkep(args.split(" "), { socketPath: api.socketPath, ...options });
}

/** Neither UTF-8 nor without NUL. */
const BYTES = Uint8Array.of(0xef, 0xbb, 0xbf, 0x0d, 0x0a, 0x00, 0xff);

describe.each(["secret", "config"])("skep %s", (kind) => {
  const stored = (name: string): Uint8Array | undefined => {
    const { committed } = api.store;
    const file = kind === "secret" ? committed.secretByName(name) : committed.configByName(name);
    return file && Uint8Array.from(Buffer.from(file.data, "base64"));
  };

  test("stores files and standard input byte for byte", async () => {
    const created = await skep(`${kind} create -l team=a --template-driver golang key f`, {
      files: { f: BYTES },
    });
    expect([created.status, created.stderr]).toEqual([0, ""]);
    expect((await skep(`${kind} ls -q`)).stdout).toBe(created.stdout);
    expect((await api.inspect(`/${kind}s/key`)).Spec).toMatchObject({
      Labels: { team: "a" },
      Templating: { Name: "golang" },
    });
    expect((await skep(`${kind} create typed -`, { input: BYTES })).status).toBe(0);
    expect([stored("key"), stored("typed")]).toEqual([BYTES, BYTES]);
    expect(await skep(`${kind} rm typed key nope`)).toEqual({
      status: 1,
      stdout: "typed\nkey\n",
      stderr: `Error response from daemon: ${kind} nope not found\nRun 'skep ${kind} ls' to see which exist.\n`,
    });
  });

  test.each([
    ["create a -", "error reading from STDIN: data is empty"],
    ["create a f", "error reading from f: data is empty"],
    ["create a none", "cannot read none: no such file"],
    ["rotate a", `'skep ${kind} rotate' requires 2 arguments (see 'skep ${kind} rotate --help')`],
    [
      "rotate nope full",
      `Error response from daemon: ${kind} nope not found\nRun 'skep ${kind} ls' to see which exist.`,
    ],
  ])("%s fails", async (args, message) => {
    const files = { f: "", full: "x" };
    expect(await skep(`${kind} ${args}`, { files })).toEqual({
      status: 1,
      stdout: "",
      stderr: `${message}\n`,
    });
  });

  test("rotates, and waits for the services", async () => {
    await skep(`${kind} create turning -`, { input: "one" });
    const options = { files: { two: "two" } };
    const flags = `--${kind} source=turning,target=/key,uid=5,mode=0400`;
    const made = `service create -d --name ${kind}-user --replicas 0 --update-monitor 1ms`;
    expect((await skep(`${made} ${flags} busybox`)).stderr).toBe("");
    await api.create(`${kind}-other`, { TaskTemplate: TASK_TEMPLATE });
    const rotated = await skep(`${kind} rotate turning two`, options);
    const { ID } = await api.inspect(`/${kind}s/turning`);
    expect(rotated.stderr).toBe("");
    expect(rotated.stdout).toContain(`${ID}\n${kind}-user\n`);
    expect(rotated.stdout).toContain(`Service ${kind}-user converged`);
    expect(rotated.stdout).not.toContain(`${kind}-other`);
    expect(await skep(`${kind} rotate -d turning two`, options)).toEqual({
      status: 0,
      stdout: `${ID}\n`,
      stderr: "",
    });
    const names = await skep(`${kind} ls --format {{.Name}}`);
    expect(names.stdout).toBe("turning\nturning.v1\n");
  });

  test("reports every service whose update failed", async () => {
    const service = (name: string): object => ({
      ID: name,
      Version: { Index: 1 },
      Spec: { Name: name, Mode: { Replicated: { Replicas: 1 } } },
      UpdateStatus: { State: "paused", Message: `${name} failed` },
    });
    await using daemon = await FakeDaemon.start({
      [`POST /skep/v1/${kind}s/key/rotate`]: () => ({
        ID: "k2",
        Services: ["web", "api"].map((name) => ({ ID: name, Name: name, Updated: true })),
        SkippedJobs: ["migrate"],
      }),
      "GET /services/web": () => service("web"),
      "GET /services/api": () => service("api"),
      "GET /tasks": () => [],
      "GET /nodes": () => [],
    });
    const { socketPath } = daemon;
    expect(await skep(`${kind} rotate -q key -`, { socketPath, input: "x" })).toEqual({
      status: 1,
      stdout: "k2\n",
      stderr: [
        "migrate is a job and keeps the earlier version of key",
        "web: service update paused: web failed",
        "api: service update paused: api failed",
        "",
      ].join("\n"),
    });
  });
});

test("a secret driver is for the daemon to refuse, and has no data", async () => {
  expect((await skep("secret create -d vault key")).stderr).toContain(
    'secret driver "vault" is not available',
  );
  expect((await skep("secret create -d vault key f")).stderr).toBe(
    "When using secret driver secret data must be empty\n",
  );
  expect((await skep("secret create key")).stderr).toBe("secret file is required\n");
});
