import { expect, test } from "vitest";

import { FakeDaemon } from "../../test/setup/fake-daemon.js";
import { runSkep } from "../../test/setup/run-skep.js";

const TASK = {
  ID: "task",
  ServiceID: "db",
  Slot: 1,
  Spec: {},
  DesiredState: "running",
  Status: { State: "pending", Timestamp: "2027-01-01T10:00:00Z", Err: 'volume "data" is lost' },
};

test.each([
  ["table {{.Error}}", 'ERROR\nvolume "data" is lost\n'],
  ["{{.Error}}", '"volume "data" is lost"\n'],
])("an error with quotes is shown by the format %s as %j", async (format, stdout) => {
  await using daemon = await FakeDaemon.start({ "GET /tasks": () => [TASK] });
  const words = ["stack", "ps", "--no-resolve", "--format", format, "shop"];
  expect(await runSkep(words, { socketPath: daemon.socketPath })).toMatchObject({ stdout });
});
