// Logs of tasks that the store has forgotten, and filters, from the command line to the hosts' files.
import { afterEach, beforeEach, expect, test } from "vitest";

import type { NodeId, TaskId } from "../../shared/model/ids.js";
import { NodeAgents } from "../../test/node-agents.js";
import { ScriptedLogs } from "../../test/scripted-logs.js";
import { ApiFixture } from "../../test/setup/api-fixture.js";
import { FakeDaemon } from "../../test/setup/fake-daemon.js";
import { openLogs, readLogs } from "../../test/setup/log-client.js";
import { runSkep, type SkepRun } from "../../test/setup/run-skep.js";
import { TemporaryArchive } from "../../test/temporary-archive.js";

const WEB = { serviceName: "shop_web" };
const RUNNING = { state: "running", atMs: 0, message: "" } as const;

let nodes: NodeAgents;
let api: ApiFixture;
let logs: ScriptedLogs;
let running: TaskId;
let host1: NodeId;
let host2: NodeId;

beforeEach(async () => {
  nodes = await NodeAgents.start();
  api = await ApiFixture.start({ logStreams: nodes.logStreams });
  for (const { id } of api.store.committed.nodes()) await nodes.serveLogs(id, new ScriptedLogs());
  host1 = await api.addNode("host1");
  host2 = await api.addNode("host2");
  await api.create("shop_web", { Labels: { "com.docker.stack.namespace": "shop" } });
  const failed = await api.addTask("shop_web", {
    nodeId: host1,
    slot: 1,
    status: { ...RUNNING, state: "failed" },
  });
  running = await api.addTask("shop_web", { nodeId: host1, slot: 1, status: RUNNING });
  logs = new ScriptedLogs();
  for (const text of ["error7", "error8", "ok9"]) logs.write(running, text);
  const archive1 = new TemporaryArchive();
  await archive1.keep("firsttask0001234", { 1: "error1", 3: "ok3" }, WEB);
  await archive1.keep("second", { 5: "ok5" }, WEB);
  // Its container was pruned.
  await archive1.keep(failed, { 6: "ok6" }, WEB);
  const archive2 = new TemporaryArchive();
  await archive2.keep("other", { 2: "ok2", 4: "ERROR4" }, { ...WEB, slot: 2 });
  await archive2.keep("removed", { 1: "sent" }, { serviceName: "shop_mail" });
  await nodes.serveLogs(host1, logs, archive1);
  await nodes.serveLogs(host2, new ScriptedLogs(), archive2);
});

afterEach(async () => {
  await api[Symbol.asyncDispose]();
  await nodes[Symbol.asyncDispose]();
});

const skep = (line: string): Promise<SkepRun> =>
  runSkep(line.split(" "), { socketPath: api.socketPath });

test.each([
  ["web", "error1 ok2 ok3 ERROR4 ok5 ok6 error7 error8 ok9"],
  ["web.1", "error1 ok3 ok5 ok6 error7 error8 ok9"],
  ["--since 2 --until 4", "ok2 ok3 ERROR4"],
  ["--until 3 --tail 1", "ok2 ok3"],
  ["--grep (?i)^error[14]$", "error1 ERROR4"],
  ["--grep error --tail 1", "error1 error8"],
  ["--tail 2 web.1", "ok3 ok5 ok6 error8 ok9"],
  ["--grep nothing mail", ""],
])("skep logs %s", async (args, words) => {
  const { status, stderr, stdout } = await skep(`logs -p shop --no-log-prefix ${args}`);
  expect([status, stderr, stdout.trim().replaceAll("\n", " ")]).toEqual([0, "", words]);
});

test.each([
  ["logs -p shop --follow mail", "mail.1@host2    | sent\n"],
  ["service logs shop_mail", "shop_mail.1.removed@host2    | sent\n"],
  ["service logs -n 1 shop_web.1.firsttask000", "shop_web.1.firsttask000@host1    | ok3\n"],
])("skep %s finds what the store has forgotten", async (line, stdout) => {
  expect(await skep(line)).toEqual({ status: 0, stdout, stderr: "" });
});

test("--tail counts the matches in a long log", async () => {
  const lines = Array.from({ length: 300 }, (_, index) => `${"x".repeat(1_000)}${index}`);
  for (const line of lines) logs.write(running, line);
  const { stdout } = await skep(`service logs --raw --grep 0$ --tail 20 ${running}`);
  expect(stdout.trim().split("\n")).toEqual(lines.slice(100).filter((line) => line.endsWith("0")));
});

test("Docker's clients get only the tasks that they can inspect", async () => {
  const frames = await readLogs(api.socketPath, "/services/shop_web/logs?stdout=1&tail=1");
  expect(frames.map(({ text }) => text)).toEqual(["ok6\n", "ok9\n"]);
  expect(await api.get("/services/shop_mail/logs?stdout=1")).toMatchObject({ status: 404 });
});

test("a follower gets the earlier matches first, and then new ones", async () => {
  const query = "stdout=1&follow=1&earlier=1&grep=error&tail=1";
  const answer = await openLogs(api.socketPath, `/services/shop_web/logs?${query}`);
  expect(await answer.frames.next()).toMatchObject({ value: { text: "error1\n" } });
  expect(await answer.frames.next()).toMatchObject({ value: { text: "error8\n" } });
  for (const text of ["ok10", "error11"]) logs.write(running, text);
  expect(await answer.frames.next()).toMatchObject({ value: { text: "error11\n" } });
  answer.close();
});

test("a host that is down is named, also if it has no task any more", async () => {
  nodes.stopAgent(host2);
  const status = { state: "down", message: "", address: "" } as const;
  await api.store.update((tx) => tx.apply({ kind: "observe-node", nodeId: host2, status }));
  expect(await skep("logs -p shop --until 2")).toEqual({
    status: 0,
    stdout: "web.1@host1    | error1\n",
    stderr:
      "warning: logs of earlier tasks may be missing, because node host2 is not available: it is down\n",
  });
  expect((await skep("service logs shop_mail")).stderr).toMatch(
    /node host2 is not available.*\nno such task/,
  );
});

test.each([
  ["--grep (", "--grep: Invalid regular expression"],
  ["--until soon", "invalid value for --until"],
  ["--until 1h --follow", "--until and --follow exclude each other"],
  ["--since 47h --until 2d", "--until is earlier than --since"],
  ["--since 1h --until 2h", "--until is earlier than --since"],
])("%s is refused", async (flags, message) => {
  expect(await skep(`logs -p shop ${flags}`)).toMatchObject({
    stdout: "",
    stderr: expect.stringContaining(message),
  });
});

test("an agent of 0.4.0 sends its logs, but never in place of filtered ones", async () => {
  await nodes.serveLogsWithoutSearch(host1, logs);
  expect(await skep("service logs --raw -n 1 shop_web")).toMatchObject({
    status: 0,
    stdout: "ERROR4\nok9\n",
  });
  const refusal: unknown = expect.stringMatching(/host1.* has neither --grep nor --until/);
  expect(await skep("service logs --raw --grep ok shop_web")).toEqual({
    status: 1,
    stdout: "ok2\n",
    stderr: refusal,
  });
  const answer = await openLogs(
    api.socketPath,
    `/tasks/${running}/logs?stdout=1&stderr=1&follow=1&grep=ok`,
  );
  expect(await answer.frames.next()).toMatchObject({ value: { text: refusal } });
  answer.close();
});

test("a manager of 0.4.0 cannot ignore the filters", async () => {
  await using daemon = await FakeDaemon.start({
    "GET /services/web": () => ({ ID: "web", Spec: {} }),
    "GET /services/web/logs": () => "",
  });
  expect(
    await runSkep(["service", "logs", "--until", "1h", "web"], { socketPath: daemon.socketPath }),
  ).toMatchObject({
    status: 1,
    stderr: expect.stringContaining("has neither --grep nor --until"),
  });
});
