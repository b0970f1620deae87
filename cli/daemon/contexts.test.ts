/** Commands through a context. In place of `ssh`, a script leads each host's name to a fake daemon. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { beforeEach, expect, onTestFinished, test } from "vitest";

import { ErrorResponse, FakeDaemon } from "../../test/setup/fake-daemon.js";
import { FakeSsh } from "../../test/setup/fake-ssh.js";
import { runSkep } from "../../test/setup/run-skep.js";

const ANSWERS = {
  manager: { ID: "c1" },
  stranger: { ID: "c2" },
  worker: new ErrorResponse(503, "Any words.", "not-a-manager"),
  locked: new ErrorResponse(503, "Any words.", "locked"),
  "old-worker": new ErrorResponse(503, "This node is not a swarm manager."),
  lonely: new ErrorResponse(503, "The swarm does not have a leader."),
};

let ssh: FakeSsh;
let home: string;
let env: Record<string, string>;

beforeEach(() => {
  ssh = new FakeSsh();
  ({ env, home } = ssh);
});

/** Each daemon has one secret, with the name of its host. */
async function useHosts(...names: string[]): Promise<void> {
  for (const [name, answer] of Object.entries(ANSWERS)) {
    const secrets = [{ ID: name, Spec: { Name: name } }];
    const daemon = await FakeDaemon.start({
      "GET /swarm": () => answer,
      "GET /secrets": () => secrets,
    });
    onTestFinished(() => daemon[Symbol.asyncDispose]());
    ssh.addHost(name, daemon.socketPath);
  }
  await ssh.useContext(names);
}

const skep = (line: string, more = {}) =>
  runSkep(line.split(" "), { socketPath: "", env: { ...env, ...more } });

test.each([
  [["manager", "worker"], "manager"],
  [["lost", "stranger", "worker", "lonely", "manager"], "manager"],
  [["old-worker", "locked"], "locked"],
  [["lost", "worker", "lonely"], "lonely"],
])("of the hosts %j, %s gets the request", async (names, chosen) => {
  await useHosts(...names);
  expect(await skep("secret ls --quiet")).toEqual({ status: 0, stdout: `${chosen}\n`, stderr: "" });
});

test("without a manager, the error has the reason of each host", async () => {
  await useHosts("lost", "stranger", "worker");
  expect((await skep("secret ls")).stderr).toBe(`No manager of context shop answers:
  ssh://lost: No route to lost
  ssh://stranger: it is in another cluster now
  ssh://worker: it is no manager
`);
});

test("a flag counts before a variable, and an address before a context", async () => {
  await useHosts("manager");
  const SKEP_HOST = "ssh://worker";
  expect((await skep("secret ls -q", { SKEP_HOST })).stdout).toBe("worker\n");
  expect((await skep("--context shop secret ls -q", { SKEP_HOST })).stdout).toBe("manager\n");
  expect((await skep("--context shop -H ssh://worker secret ls -q")).stdout).toBe("worker\n");
  expect((await skep("secret ls", { SKEP_CONTEXT: "none" })).stderr).toContain(
    'context "none" not found',
  );
  expect((await skep("context ls", { SKEP_HOST })).stderr).toContain("commands go to ssh://worker");
  expect((await skep("cluster check", { SKEP_HOST })).stderr).toContain("this one needs a context");
});

test("contexts are listed, chosen and forgotten", async () => {
  await useHosts("manager", "worker");
  expect((await skep("context ls")).stdout).toMatch(
    /\ndefault +unix:.*\nshop \* +ssh:\/\/manager, ssh:\/\/worker\n$/,
  );
  expect(await skep("context use none")).toMatchObject({ status: 1 });
  await skep("context use default");
  expect((await skep("context ls")).stdout).toContain("default *");
  await skep("context use shop");
  await skep("context rm shop");
  expect((await skep("context ls")).stdout).toMatch(/\ndefault \*.*\n$/);
});

test("a command for one host does not go to any manager", async () => {
  await useHosts("manager");
  expect(await skep("swarm leave --force")).toMatchObject({
    status: 1,
    stderr: expect.stringContaining("name the host with --host"),
  });
});

test.each([
  "{",
  "null",
  '{"format":2}',
  '{"format":1}',
  '{"format":1,"current":"a","contexts":[{"hosts":[]}]}',
])("the file %s is reported, and keeps no other command from working", async (content) => {
  mkdirSync(join(home, ".config", "skep"), { recursive: true });
  writeFileSync(join(home, ".config", "skep", "contexts.json"), content);
  expect((await skep("node ls")).stderr).toMatch(
    /^cannot read the contexts in .*contexts.json: (?!Cannot read prop)/,
  );
  expect(await skep("node ls --help")).toMatchObject({ status: 0 });
});
