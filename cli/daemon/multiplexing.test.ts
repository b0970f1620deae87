/** The connections of one client to one host through SSH. */
import { randomBytes } from "node:crypto";
import { once, setMaxListeners } from "node:events";
import { createServer } from "node:http";
import { join } from "node:path";
import type { Duplex } from "node:stream";
import { buffer } from "node:stream/consumers";

import { expect, onTestFinished, test } from "vitest";

import { FakeSsh } from "../../test/setup/fake-ssh.js";
import { releaseTest } from "../../test/setup/tier.js";
import { Client } from "./client.js";
import { parseAddress } from "./endpoint.js";

/** Its daemon answers each request with an empty list, and echoes what follows an upgrade. */
function startHost(add: "addHost" | "addEarlierHost" = "addHost") {
  const ssh = new FakeSsh();
  const socketPath = join(ssh.home, "skep.sock");
  const daemon = createServer((_request, response) => response.end("[]")).listen(socketPath);
  const upgraded: Duplex[] = [];
  daemon.on("upgrade", (_request, socket) => {
    socket.write("HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n");
    upgraded.push(socket.on("error", () => undefined).pipe(socket));
  });
  ssh[add]("host1", socketPath);
  const { signal } = new AbortController();
  setMaxListeners(0, signal);
  const client = new Client({
    endpoint: parseAddress("ssh://host1"),
    apiVersion: "",
    signal,
    connection: { env: ssh.env, readFile: () => new Uint8Array() },
  });
  onTestFinished(() => {
    client.close();
    daemon.close();
  });
  const attach = () => client.hijack("POST /containers/:id/attach", { id: "c" });
  return { attach, client, daemon, ssh, upgraded };
}

test("more connections than sshd's 10 sessions share one login, which ends with the client", async () => {
  const { attach, client, ssh } = startHost();
  const connections = await Promise.all(Array.from({ length: 30 }, attach));
  const echoes = await Promise.all(connections.map((one, index) => buffer(one.end(`${index}`))));
  expect(echoes.map(Number)).toEqual([...connections.keys()]);
  expect([ssh.logins, ssh.sessions.size]).toEqual([["host1"], 1]);
  client.close();
  await expect.poll(() => ssh.sessions.size).toBe(0);
});

releaseTest("the login outlasts a load test that aborts its connections", async () => {
  const { attach, ssh, upgraded } = startHost();
  for (let round = 0; round < 30; round++)
    for (const connection of await Promise.all(Array.from({ length: 100 }, attach)))
      connection.destroy();
  await expect.poll(() => upgraded.every(({ destroyed }) => destroyed)).toBe(true);
  expect(ssh.logins).toEqual(["host1"]);
});

test("a connection that is not read holds up no other, and loses nothing", async () => {
  const { attach } = startHost();
  const sent = randomBytes(8 * 2 ** 20);
  const unread = (await attach()).end(sent);
  expect((await buffer((await attach()).end(sent))).equals(sent)).toBe(true);
  expect((await buffer(unread)).equals(sent)).toBe(true);
});

test.each(["addHost", "addEarlierHost"] as const)(
  "a request does not get an idle connection that the daemon has closed (%s)",
  async (add) => {
    const { client, daemon } = startHost(add);
    const first = client.open({ path: "/nodes" }).end();
    await once(
      first.on("response", (response) => response.resume()),
      "close",
    );
    daemon.closeAllConnections();
    await once(first.socket!, "end");
    await expect(client.request("POST /networks/prune")).resolves.toEqual([]);
  },
);

test("an earlier release needs a login for each connection, and none besides", async () => {
  const { client, ssh } = startHost("addEarlierHost");
  await Promise.all([client.request("GET /nodes"), client.request("GET /tasks")]);
  expect(ssh.logins).toEqual(["host1", "host1"]);
});

test("a stream fails if its daemon has ended", async () => {
  const { attach, daemon, upgraded } = startHost();
  const output = buffer(await attach());
  daemon.close();
  upgraded[0]!.destroy();
  await expect(output).rejects.toThrow("Cannot connect to skepd at unix://");
});

test("a stream fails if its login has ended, and the next request logs in again", async () => {
  const { attach, client, ssh } = startHost();
  const output = buffer(await attach());
  ssh.sessionsOf("host1")[0]!.destroy();
  await expect(output).rejects.toThrow("ssh: the connection was closed");
  expect(await client.request("GET /nodes")).toEqual([]);
});
