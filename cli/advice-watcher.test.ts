import { expect, test } from "vitest";

import { ErrorResponse, FakeDaemon } from "../test/setup/fake-daemon.js";
import { runSkep } from "../test/setup/run-skep.js";

const TERMINAL = { columns: 80 };

test("in a terminal, advice is followed by the flag that chose the cluster", async () => {
  await using daemon = await FakeDaemon.start({
    "DELETE /services/web": () => undefined,
    "DELETE /services/nope": () => new ErrorResponse(404, "service nope not found"),
  });
  const { socketPath } = daemon;
  const host = `--host unix://${socketPath}`;
  const errorsOf = async (line: string, options = {}): Promise<string> =>
    (await runSkep(line.split(" "), { socketPath, ...options })).stderr;

  const advised = await errorsOf(`${host} service rm nope`, TERMINAL);
  expect(advised).toContain("'skep service ls'");
  expect(advised).toContain(`begin them with: skep ${host}\n`);
  expect(await errorsOf(`${host} service rm web`, TERMINAL)).toBe("");
  expect(await errorsOf("service rm nope", TERMINAL)).not.toContain("begin them");
  expect(await errorsOf(`${host} service rm nope`)).not.toContain("begin them");
});
