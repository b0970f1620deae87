import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { connect, createServer } from "node:tls";

import { expect, onTestFinished, test } from "vitest";

import { testCluster } from "../../test/identities.js";
import { nodeTls, secureContextOptions } from "./credentials.js";

/** @returns the name of the group that the handshake has used */
async function groupWith(ecdhCurve: string): Promise<string | undefined> {
  const { identity } = await (await testCluster()).certify("manager");
  const server = createServer({ ...secureContextOptions(identity.current), ecdhCurve });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const socket = connect({ host: "127.0.0.1", port, ...nodeTls(identity.current) });
  onTestFinished(() => {
    socket.destroy();
    server.close();
  });
  await once(socket, "secureConnect");
  return (socket.getEphemeralKeyInfo() as { name?: string }).name;
}

test.each([
  ["P-384:X25519", "X25519"],
  ["P-384", "secp384r1"],
])("with a manager that has the groups %s, a node uses %s", async (groups, used) => {
  expect(await groupWith(groups)).toBe(used);
});
