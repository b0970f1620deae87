// Uses ports of this machine's loopback interface; who has them open is known on Linux only.
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";

import { expect, onTestFinished, test } from "vitest";

import { createHost, temporaryFolder } from "../../test/test-host.js";

const OWN_PROCESS =
  process.platform === "linux" ? `\\S+ \\(pid ${process.pid}\\)` : "another program";

test("an init on a port in use names the port, the program and the flag", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  const host = createHost(await temporaryFolder(), { listen: { host: "127.0.0.1", port } });
  await expect(host.init({})).rejects.toThrow(
    new RegExp(
      `^cannot listen on 127\\.0\\.0\\.1:${port}: TCP port ${port} is in use by ${OWN_PROCESS}; ` +
        `choose another port with --listen-addr, such as 127\\.0\\.0\\.1:${port + 1}$`,
    ),
  );
});

test("an init is refused if a program has the port of the overlay networks", async (context) => {
  if (process.platform !== "linux") return context.skip("needs Linux");
  const socket = createSocket("udp4").bind(0, "127.0.0.1");
  await once(socket, "listening");
  onTestFinished(() => void socket.close());
  const { port } = socket.address();
  const dataDir = await temporaryFolder();
  const network = { kind: "available" } as const;
  await expect(createHost(dataDir, { network }).init({ DataPathPort: port })).rejects.toThrow(
    new RegExp(
      `UDP port ${port} is in use by ${OWN_PROCESS}; choose another port with --data-path`,
    ),
  );
  // Without networks the port does not matter.
  await createHost(dataDir).init({ DataPathPort: port });
});
