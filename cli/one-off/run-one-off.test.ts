/** `skep run` while its manager has no leader. */
import type { Duplex } from "node:stream";

import { expect, onTestFinished, test } from "vitest";

import { frameHeader } from "../../shared/docker-api/stream-frame.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { ErrorResponse, FakeDaemon } from "../../test/setup/fake-daemon.js";
import { FakeSsh } from "../../test/setup/fake-ssh.js";
import { runSkep } from "../../test/setup/run-skep.js";

const NO_LEADER = new ErrorResponse(503, "The swarm does not have a leader.", "no-leader");
const CREATE = "POST /skep/v1/one-offs";
const ATTACH = "POST /containers/t/attach";
const START = "POST /skep/v1/one-offs/o/start";
const STATUS = "GET /skep/v1/one-offs/o";
const DUMP = Buffer.concat([frameHeader("stdout", 4), Buffer.from("dump")]);
const SUCCESS = { status: 0, stdout: "dump", stderr: "" };

/** Managers with one task. Pauses take no time. */
class Cluster {
  nowMs = 0;
  state = "ready";
  stream: Duplex | undefined;

  async startManager(): Promise<FakeDaemon> {
    const daemon = await FakeDaemon.start({
      "GET /swarm": () => ({ ID: "c1" }),
      "GET /services": () => [{ Spec: { Name: "shop_db" } }],
      [CREATE]: () => ({ ID: "o" }),
      [ATTACH]: () => (stream: Duplex) => (this.stream = stream.resume()),
      [STATUS]: () => ({ Name: "once", State: this.state, TaskID: "t", Message: "" }),
      [START]: () => {
        this.state = "exited";
        this.stream?.end(DUMP);
      },
    });
    onTestFinished(async () => {
      this.stream?.destroy();
      await daemon[Symbol.asyncDispose]();
    });
    return daemon;
  }

  run(socketPath: string, env = {}) {
    const sleep = (delayMs: number) => Promise.resolve(void (this.nowMs += delayMs));
    const clock = { ...systemClock, nowMs: () => this.nowMs, sleep };
    return runSkep(["run", "-p", "shop", "db"], { clock, env, socketPath });
  }
}

test.each(["GET /services", CREATE, STATUS, ATTACH, START])(
  "%s waits for a leader",
  async (route) => {
    const cluster = new Cluster();
    const { handlers, requests, socketPath } = await cluster.startManager();
    const answer = handlers.get(route)!;
    handlers.set(route, (request) => (cluster.nowMs < 59_000 ? NO_LEADER : answer(request)));
    const isAttached = route === ATTACH || route === START;
    const stderr = isAttached ? "" : "Waiting for the cluster: it has no leader\n";
    expect(await cluster.run(socketPath)).toEqual({ ...SUCCESS, stderr });
    const creations = requests.filter(({ path }) => path.endsWith("/one-offs"));
    const ids = new Set(creations.map(({ headers }) => headers["x-skep-request-id"]));
    expect([...ids]).toEqual([expect.any(String)]);
  },
);

test.each([
  [60_000, NO_LEADER],
  [0, new ErrorResponse(503, "This node is no manager.", "not-a-manager")],
])("it gives up after %i ms of %j", async (afterMs, refusal) => {
  const cluster = new Cluster();
  const { handlers, socketPath } = await cluster.startManager();
  handlers.set(CREATE, () => refusal);
  const { status, stderr } = await cluster.run(socketPath);
  expect([status, cluster.nowMs]).toEqual([125, afterMs]);
  expect(stderr).toContain(refusal.message);
});

test.each([
  ["goes on", SUCCESS],
  ["hangs", { status: 125, stderr: expect.stringContaining("the host was lost") }],
])("requests move to another manager, and that of the stream %s", async (what, result) => {
  const [cluster, ssh] = [new Cluster(), new FakeSsh()];
  const [one, two] = [await cluster.startManager(), await cluster.startManager()];
  ssh.addHost("one", one.socketPath);
  ssh.addHost("two", two.socketPath);
  await ssh.useContext(["one", "two"]);
  one.handlers.set(START, () => {
    one.handlers.set("GET /swarm", () => NO_LEADER);
    return NO_LEADER;
  });
  if (what === "hangs")
    two.handlers.set(START, () => {
      cluster.state = "exited";
      one.handlers.set("GET /healthz", () => new Promise(() => undefined));
    });
  expect(await cluster.run("", { ...ssh.env, SSH_ASKPASS: "ask" })).toMatchObject(result);
  expect(ssh.logins).toEqual(["one", "two"]);
});
