/** The status of the process `skep` where its command does not end in the usual way. */
import { expect, test } from "vitest";

import { SKEP } from "../../../deploy/lab/built-programs.js";
import { commandLine } from "../../setup/command-line.js";
import { FakeDaemon } from "../../setup/fake-daemon.js";

/** The reader of its output has exited before it starts. */
function runUnread({ socketPath }: FakeDaemon, line: string) {
  const script = 'exec > >(:); wait $!; exec "$@"';
  const skep = commandLine(["bash", "-c", script, "bash", process.execPath, SKEP], process.env);
  return skep.run(["--host", `unix://${socketPath}`, ...line.split(" ")]);
}

test.each([
  ["secret rm a a a", 0],
  ["secret rm a a missing", 1],
])("with a closed output, %s runs to its end and exits with %i", async (line, code) => {
  await using daemon = await FakeDaemon.start({ "DELETE /secrets/a": () => undefined });
  expect(await runUnread(daemon, line)).toMatchObject({ code });
  expect(daemon.changes).toHaveLength(3);
});

test.each([
  ["secret ls", 0, ""],
  ["volume backup data -", 1, "the output was closed before its end\n"],
])("with a closed output, %s exits with %i", async (line, code, stderr) => {
  await using daemon = await FakeDaemon.start({
    "GET /secrets": () => [],
    "GET /skep/v1/volumes/data/content": () => "content",
  });
  expect(await runUnread(daemon, line)).toMatchObject({ code, stderr });
});

test("a command that waits for nothing is a failure", async () => {
  const losesRequests = `data:text/javascript,import { Agent } from "node:http"; Agent.prototype.addRequest = () => {}`;
  await using daemon = await FakeDaemon.start({});
  const skep = commandLine([process.execPath, "--import", losesRequests, SKEP], process.env);
  expect(await skep.run(["--host", `unix://${daemon.socketPath}`, "node", "ls"])).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("before the command was complete"),
  });
});
