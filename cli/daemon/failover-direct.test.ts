/** Commands over TCP and the unix socket, during an election or a restart of the daemon. */
import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { describe, expect, onTestFinished, test } from "vitest";

import { ERROR_CODE_HEADER } from "../../shared/errors/status-codes.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { CapturedStream, runSkep } from "../../test/setup/run-skep.js";
import { waitNotice } from "../output/wait-notice.js";

const RESTART_MS = 20_000;

describe.each(["tcp", "unix"])("over %s", (transport) => {
  /** @param script for each request `ok`, `restart`, `exit`, or the code of an error; the last entry repeats */
  async function skep(line: string, script: readonly string[]) {
    const ids: unknown[] = [];
    let nowMs = 0;
    const answer = (step: string, response: ServerResponse): void => {
      if (step === "ok") response.end("{}");
      else if (step === "restart" || step === "exit") server.close().closeAllConnections();
      else response.writeHead(503, { [ERROR_CODE_HEADER]: step }).end(step);
    };
    const server = createServer(({ headers }, response) => {
      answer(script[ids.length] ?? script.at(-1)!, response);
      ids.push(headers["x-skep-request-id"]);
    });
    onTestFinished(() => void server.close());
    const path = join(tmpdir(), `skep-${crypto.randomUUID()}.sock`);
    const listen = (port: number) =>
      once(
        server.listen(transport === "tcp" ? { host: "127.0.0.1", port } : { path }),
        "listening",
      );
    await listen(0);
    const { port } = server.address() as AddressInfo;
    const sleep = async (delayMs: number): Promise<void> => {
      nowMs += delayMs;
      if (script.includes("restart") && nowMs >= RESTART_MS) await listen(port);
    };
    const run = await runSkep(line.split(" "), {
      socketPath: path,
      env: transport === "tcp" ? { SKEP_HOST: `tcp://127.0.0.1:${port}` } : {},
      clock: { ...systemClock, nowMs: () => nowMs, sleep },
    });
    return { ...run, ids, nowMs };
  }

  test.each([
    [["restart"], "the manager does not answer"],
    [Array<string>(9).fill("no-leader"), "it has no leader"],
  ])("a write outlasts %j with one id, and the command says so", async (faults, reason) => {
    const { ids, status, stderr } = await skep("secret rm a b", ["ok", ...faults, "ok"]);
    expect([status, stderr]).toEqual([0, `Waiting for the cluster: ${reason}\n`]);
    expect(new Set(ids.slice(1)).size).toBe(1);
    expect(ids[0]).not.toBe(ids[1]);
  });

  test("a first write that has reached a leader is repeated", async () => {
    const run = await skep("secret rm a", ["outcome-unknown", "no-leader", "ok"]);
    expect(run).toMatchObject({ status: 0, stderr: "" });
  });

  test.each([
    ["secret rm a", "no-leader"],
    ["secret rm a", "exit"],
    ["secret rm a b", "ok locked"],
    ["network rm a b", "ok unavailable"],
  ])("`%s` does not wait after: %s", async (line, script) => {
    expect(await skep(line, script.split(" "))).toMatchObject({ status: 1, nowMs: 0 });
  });

  test("a command gives up after a minute in all, however many requests it has", async () => {
    const { nowMs, stderr } = await skep("secret rm a b", ["ok", "exit"]);
    expect([nowMs, stderr]).toEqual([60_000, expect.stringContaining("it is unknown whether")]);
    const longer = await skep("secret rm a b c", ["ok", "exit"]);
    expect([longer.nowMs, longer.stderr]).toEqual([
      60_000,
      expect.stringMatching(/^Cannot connect/m),
    ]);
  });
});

test("requests share one notice, which leaves no line in a terminal", () => {
  const terminal = new CapturedStream(28);
  const notice = waitNotice(terminal);
  notice.begin("it has no leader");
  notice.begin("it has no leader");
  notice.end();
  expect(terminal.text).toBe("Waiting for the cluster: it");
  notice.end();
  expect(terminal.text).toBe("Waiting for the cluster: it\r\u001b[2K");
});
