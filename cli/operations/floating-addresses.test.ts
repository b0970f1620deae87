// How `skep router update` waits for floating addresses, against a fake daemon.
import { expect, test } from "vitest";

import { ROUTER_LABELS } from "../../shared/model/settings/table/router.js";
import { FakeDaemon } from "../../test/setup/fake-daemon.js";
import { runSkep } from "../../test/setup/run-skep.js";
import { SleepingClock } from "../../test/setup/sleeping-clock.js";

const Address = "10.0.0.50";

/** @param states of the address in each answer, of which the last one repeats */
async function update(flag: string, states: string[], nodes: object[] = []): Promise<unknown[]> {
  let polls = 0;
  await using daemon = await FakeDaemon.start({
    "GET /swarm": () => ({
      Version: { Index: 1 },
      Spec: { Labels: { [ROUTER_LABELS.floatingAddresses]: Address } },
    }),
    "POST /swarm/update": () => undefined,
    "GET /nodes": () => nodes,
    "GET /skep/v1/routes": () => {
      const State = states[polls++] ?? states.at(-1);
      const [Holders, Problems] = State === "ready" ? [[{ Hostname: "a" }], []] : [[], [State]];
      return {
        Routes: [],
        Routers: [],
        FloatingAddresses: State && [{ Address, Holders, State, Problems }],
      };
    },
  });
  const { status, stderr, stdout } = await runSkep(["router", "update", flag, Address], {
    socketPath: daemon.socketPath,
    clock: new SleepingClock(),
  });
  return [status, stdout + stderr];
}

test.each([
  [["unused"], 0, "waits for the first route"],
  [["pending", "pending", "failing", "ready"], 0, "10.0.0.50 is on a."],
  [["ready", "ready", "ready", "failing"], 1, "10.0.0.50: failing"],
  [["pending"], 1, "10.0.0.50: pending"],
])("an address that is %j ends the command with %i", async (states, status, text) => {
  expect(await update("--floating-address-add", states)).toEqual([
    status,
    expect.stringContaining(text),
  ]);
});

test("an empty address, as from a variable that is not set, is refused", async () => {
  const answers = { "GET /skep/v1/routes": () => ({ Routes: [], Routers: [] }) };
  await using daemon = await FakeDaemon.start({ ...answers, "GET /swarm": () => ({ Spec: {} }) });
  const { socketPath } = daemon;
  const run = await runSkep(["router", "update", "--floating-address-add="], { socketPath });
  expect([run.status, run.stderr]).toEqual([1, "--floating-address-add needs a value\n"]);
});

test.each([
  ["ready", 1, "a still has the address"],
  ["down", 0, "WARNING: a is down, and may have the address"],
])("a removed address on a node that is %s ends it with %i", async (State, status, text) => {
  const Description = { Hostname: "a", Network: { Addresses: [{ Addr: `${Address}/32` }] } };
  expect(await update("--floating-address-rm", [], [{ Status: { State }, Description }])).toEqual([
    status,
    expect.stringContaining(text),
  ]);
});
