import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:net";
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";

import { expect, onTestFinished, test } from "vitest";

import { testLogger } from "../../test/setup/bug-watch.js";
import { describeIf } from "../../test/setup/requirements.js";
import { waitFor } from "../../test/setup/wait-for.js";
import { TcpListener } from "./tcp-listener.js";

const HOST = "127.0.0.1";

/** This process is blocked meanwhile, so all connections wait in the kernel. */
function queueConnections(port: number, count: number): void {
  const program = `for (let i = 0; i < ${count}; i++) net.connect(${port}, "${HOST}").on("connect", function () { this.destroy(); })`;
  execFileSync(process.execPath, ["-e", program], { timeout: 10_000 });
}

async function listening() {
  const seen = { accepted: 0 };
  const listener = new TcpListener((socket) => {
    seen.accepted++;
    socket.destroy();
  }, testLogger);
  onTestFinished(() => listener.close());
  const port = await listener.listen({ host: HOST, port: 0 });
  queueConnections(port, 50);
  await waitFor(() => expect(seen.accepted).toBe(50));
  await import("koffi");
  await sleep(0);
  return { listener, port, seen };
}

describeIf("a long queue", process.platform === "linux" ? undefined : "it needs Linux", () => {
  test("is accepted in a few turns, once connections have queued", async () => {
    const { port, seen } = await listening();
    queueConnections(port, 600);
    let turns = 0;
    for (; seen.accepted < 650; turns++) await nextTurn();
    expect(turns).toBeLessThan(20);
  });
});

test("closing frees the port, also after connections have queued", async () => {
  const { listener, port } = await listening();
  listener.close();
  await expect(once(connect(port, HOST), "connect")).rejects.toThrow("ECONNREFUSED");
});
