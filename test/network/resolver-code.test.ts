import { execFile } from "node:child_process";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { promisify } from "node:util";

import { decode, encode } from "dns-packet";
import { expect, onTestFinished, test } from "vitest";

import { ANSWER_LIMIT_MS, RESOLVER_CODE } from "./resolver-code.js";

/** Knows `app`, and ignores other questions. */
async function startServer(onHandled: () => void) {
  const socket = createSocket("udp4");
  onTestFinished(() => void socket.close());
  socket.on("message", (message, { port, address }) => {
    const { id, questions = [] } = decode(message);
    if (questions[0]?.name !== "app") {
      onHandled();
      return;
    }
    const answers = ["10.0.0.2", "10.0.0.1"].map((data) => ({
      type: "A" as const,
      name: "app",
      data,
    }));
    socket.send(encode({ type: "response", id, questions, answers }), port, address, onHandled);
  });
  await once(socket.bind(0, "127.0.0.1"), "listening");
  return `127.0.0.1:${socket.address().port}`;
}

/** The program stays blocked until the server has handled the question, however long that takes. */
async function resolveWhileBlocked(name: string, blockedMs: number) {
  const server = await startServer(() => running.child.stdin?.end());
  const program = `${RESOLVER_CODE}
    resolverOf("${server}")("${name}").then(String, ({ code }) => code).then(console.log);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ${blockedMs});
    require("fs").readFileSync(0);`;
  const running = promisify(execFile)(process.execPath, ["-e", program]);
  return (await running).stdout.trim();
}

test("an answer counts although the program was blocked beyond the limit", async () => {
  expect(await resolveWhileBlocked("app", 2 * ANSWER_LIMIT_MS)).toBe("10.0.0.1,10.0.0.2");
});

test("a question without an answer fails", async () => {
  expect(await resolveWhileBlocked("other", 0)).toBe("ECANCELLED");
});
