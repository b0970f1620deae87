import { expect, test } from "vitest";

import { ManualClock } from "../../shared/ports/manual-clock.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { createHost, joinRequest, temporaryFolder } from "../../test/test-host.js";
import type { InterfaceAddress } from "./addresses.js";
import { resolveHostName, resolveOwnAddresses } from "./resolve-host-name.js";

const HOSTS: Readonly<Record<string, readonly string[]>> = {
  host1: ["fd00::1", "192.0.2.1"],
  "manager_2.example": ["192.0.2.2"],
};
const ETH0: InterfaceAddress = {
  interfaceName: "eth0",
  address: "192.0.2.9",
  family: "IPv4",
  internal: false,
};

async function lookUpHost(host: string): Promise<readonly string[]> {
  const found = HOSTS[host];
  return found === undefined ? Promise.reject(new Error("ENOTFOUND")) : Promise.resolve(found);
}
const names = { lookUpHost, clock: systemClock };

test.each([
  ["host1", ["fd00::1", "192.0.2.1"]],
  ["host1:2377", ["[fd00::1]:2377", "192.0.2.1:2377"]],
  ["manager_2.example:4000", ["192.0.2.2:4000"]],
  ["192.0.2.7:2377", ["192.0.2.7:2377"]],
  ["[fd00::7]:2377", ["[fd00::7]:2377"]],
  ["eth0:2377", ["eth0:2377"]],
  ["no name", ["no name"]],
])("%s is %j", async (text, expected) => {
  expect(await resolveHostName("remote address", text, [ETH0], names)).toEqual(expected);
});

test("an unknown name is an error that quotes the address", async () => {
  await expect(resolveHostName("remote address", "nohost:2377", [], names)).rejects.toThrow(
    'invalid remote address "nohost:2377": "nohost" is no IP address, and cannot be resolved as a host name: ENOTFOUND',
  );
});

test("a resolver that does not answer is given up", async () => {
  const clock = new ManualClock();
  const silent = { lookUpHost: () => new Promise<never>(() => undefined), clock };
  const resolving = resolveHostName("remote address", "host1", [], silent);
  const refused = expect(resolving).rejects.toThrow("no answer within 5000 ms");
  await clock.advance(5_000);
  await refused;
  expect(clock.pending).toBe(0);
});

test("a host's own addresses prefer IPv4", async () => {
  const request = { ListenAddr: "eth0:2377", AdvertiseAddr: "host1", Availability: "active" };
  expect(await resolveOwnAddresses(request, [ETH0], names)).toEqual({
    ...request,
    AdvertiseAddr: "192.0.2.1",
  });
});

test("a host joins through a manager's name, which is resolved once", async () => {
  const folder = await temporaryFolder();
  const asked: string[] = [];
  const lookUp = (host: string): Promise<readonly string[]> => {
    asked.push(host);
    return Promise.resolve(["127.0.0.1"]);
  };
  const manager = createHost(`${folder}/manager`, { lookUpHost: lookUp });
  await manager.init({ AdvertiseAddr: "host1" });
  const { JoinToken, RemoteAddrs } = joinRequest(manager);
  const [address = ""] = RemoteAddrs;
  expect(address).toMatch(/^127\.0\.0\.1:\d+$/);
  const named = address.replace("127.0.0.1", "host1");
  const worker = createHost(`${folder}/worker`, { lookUpHost: lookUp });
  await worker.join({ JoinToken, RemoteAddrs: [named] });
  expect(worker.status()).toMatchObject({ state: "active", managers: [{ address }] });
  expect(asked).toEqual(["host1", "host1"]);
  await worker.close();
  const restarted = createHost(`${folder}/worker`, { lookUpHost: lookUp });
  await restarted.resume();
  expect(restarted.status().state).toBe("active");
  expect(asked).toHaveLength(2);
});
