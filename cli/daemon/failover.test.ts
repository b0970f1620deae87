/** Commands through a context whose managers are slow, or are lost meanwhile. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { beforeEach, describe, expect, onTestFinished, test } from "vitest";

import type { Clock } from "../../shared/ports/clock.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { ErrorResponse, FakeDaemon } from "../../test/setup/fake-daemon.js";
import { FakeSsh } from "../../test/setup/fake-ssh.js";
import { runSkep } from "../../test/setup/run-skep.js";

const NO_LEADER = new ErrorResponse(503, "The swarm does not have a leader.", "no-leader");
const CREATE = "POST /secrets/create";
const never = (): Promise<never> => new Promise(() => undefined);

let ssh: FakeSsh;
let one: FakeDaemon;
let two: FakeDaemon;

async function startManager(name: string): Promise<FakeDaemon> {
  const daemon = await FakeDaemon.start({
    "GET /swarm": () => ({ ID: "c1" }),
    "GET /secrets": () => [{ ID: name, Spec: { Name: name } }],
    "GET /skep/v1/images": () => [],
    [CREATE]: () => ({ ID: name }),
  });
  onTestFinished(() => daemon[Symbol.asyncDispose]());
  ssh.addHost(name, daemon.socketPath);
  return daemon;
}

beforeEach(async () => {
  ssh = new FakeSsh();
  [one, two] = [await startManager("one"), await startManager("two")];
  await ssh.useContext(["one", "two"]);
});

/** Its pauses take no time. With a way to prompt, a busy machine causes no further login. */
function skep(line: string) {
  let nowMs = 0;
  const sleep = (delayMs: number) => Promise.resolve(void (nowMs += delayMs));
  const clock: Clock = { ...systemClock, nowMs: () => nowMs, sleep };
  return runSkep(line.split(" "), {
    socketPath: "",
    env: { ...ssh.env, SSH_ASKPASS: "ask" },
    clock,
    input: "x",
  });
}

const answerOf = (name: string) => ({ status: 0, stdout: `${name}\n`, stderr: "" });
const kill = (daemon: FakeDaemon) => daemon[Symbol.asyncDispose]();

function fromNowOn({ handlers }: FakeDaemon, answer: () => unknown): unknown {
  handlers.set("GET /swarm", answer).set("GET /healthz", answer);
  return answer();
}

describe("the choice of a manager", () => {
  test("two that answer at the same moment leave a connection that works", async () => {
    const answer = new Promise((resolve) => {
      two.handlers.set("GET /swarm", () => {
        resolve({ ID: "c1" });
        return answer;
      });
    });
    one.handlers.set("GET /swarm", () => answer);
    expect(await skep("secret ls -q")).toMatchObject({ status: 0, stderr: "" });
    expect(ssh.logins).toEqual(["one", "two"]);
    await expect.poll(() => ssh.sessions.size).toBe(0);
  });

  test("a user who types a passphrase is asked by one login", async () => {
    ssh.beforeLogin("one", 'case "$options" in *BatchMode*) exit 255; esac; sleep 2.2');
    expect(await skep("secret ls -q")).toEqual(answerOf("one"));
    expect(ssh.logins).toEqual(["one"]);
  });

  const FAR = `case "$options" in *ConnectTimeout=2*) echo "Connection timed out" >&2; exit 255; esac`;

  test.each([
    [["one"], "", ["one", "two"]],
    [["one", "two"], "", ["one", "two", "one"]],
    [["one", "two"], "proxyjump bastion", ["one"]],
  ])("with a slow way to %j and the setting %j, it tries %j", async (far, config, logins) => {
    writeFileSync(join(ssh.home, "config"), config);
    for (const name of far) ssh.beforeLogin(name, FAR);
    expect(await skep("secret ls -q")).toEqual(answerOf(logins.at(-1)!));
    expect(ssh.logins).toEqual(logins);
  });
});

test.each<[string, () => unknown]>([
  ["is killed", () => kill(one)],
  ["loses its login", () => void ssh.sessionsOf("one")[0]!.destroy()],
  ["loses its peers", () => fromNowOn(one, () => NO_LEADER)],
  ["hangs", () => fromNowOn(one, never)],
])("a write whose manager %s goes to the next one, with the same id", async (_what, fault) => {
  one.handlers.set(CREATE, fault);
  expect(await skep("secret create key -")).toEqual(answerOf("two"));
  const ids = [...one.changes, ...two.changes].map(({ headers }) => headers["x-skep-request-id"]);
  expect(ids).toEqual([expect.any(String), ids[0]]);
  expect(ssh.logins).toEqual(["one", "two"]);
});

test("a read outlasts the election after a loss, without further logins", async () => {
  let refusals = 5;
  for (const [route, answer] of two.handlers)
    two.handlers.set(route, (request) => (refusals-- > 0 ? NO_LEADER : answer(request)));
  one.handlers.set("GET /secrets", () => kill(one));
  const stderr = "Waiting for the cluster: it has no leader\n";
  expect(await skep("secret ls -q")).toEqual({ ...answerOf("two"), stderr });
  expect(ssh.logins).toEqual(["one", "two"]);
});

test("a cluster that has no leader from the start is asked once", async () => {
  for (const { handlers } of [one, two])
    handlers.set("GET /swarm", () => NO_LEADER).set(CREATE, () => NO_LEADER);
  expect((await skep("secret create key -")).stderr).toMatch(/^Error response.*not have a leader/);
  expect([...one.changes, ...two.changes]).toHaveLength(1);
});

test("a write whose answer no manager can give is reported as unknown", async () => {
  one.handlers.set(CREATE, () => Promise.all([kill(one), kill(two)]));
  expect(await skep("secret create key -")).toMatchObject({
    status: 1,
    stderr: expect.stringMatching(/^it is unknown whether the change was committed: No manager/m),
  });
});

test("a write that the managers would not recognize is not repeated", async () => {
  one.handlers.set("DELETE /nodes/n", () => kill(one));
  expect((await skep("node rm n")).stderr).toMatch(/^it is unknown whether/);
  expect(two.changes).toEqual([]);
});

test("a push begins again after a loss, but not after a failure of its own", async () => {
  const push = "POST /skep/v1/nodes/n/push";
  one.handlers.set(push, () => kill(one));
  two.handlers.set(push, () => ({ error: "no such image" }));
  expect((await skep("image push --from n app:1")).stderr).toContain("no such image");
  expect([one.changes.length, two.changes.length]).toEqual([1, 1]);
});
