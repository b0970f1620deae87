/** The keeper on a manual clock. `test/release/routes/acme.test.ts` has the orders. */
import { X509Certificate } from "node:crypto";

import { expect, test, vi } from "vitest";

import { DAY_MS, HOUR_MS, MINUTE_MS } from "../../../../shared/core/time.js";
import { ManualClock } from "../../../../shared/ports/manual-clock.js";
import { KeeperWorld } from "../../../../test/routes/keeper-world.js";
import { selfSigned } from "../../../../test/routes/self-signed.js";
import { waitFor } from "../../../../test/setup/wait-for.js";
import {
  createService,
  sampleRevision,
  sampleSecret,
  sampleService,
} from "../../../../test/store/samples.js";
import { change } from "../../../../test/store/writes.js";
import { createRecord } from "../../../store/records/write-records.js";
import { certificateMetrics } from "../monitoring/certificate-metrics.js";
import { switchRoutes } from "../route-owners.js";
import { nextFailure } from "./core/attempts.js";

function hasKinds(world: KeeperWorld, ...kinds: string[]): Promise<void> {
  return waitFor(() => expect(world.kinds()).toEqual(kinds));
}

test("without routes it has no timer, and reads no list at an event", async () => {
  const clock = new ManualClock();
  await using world = await KeeperWorld.create(clock);
  await world.elect();
  await clock.advance(0);
  const services = vi.spyOn(world.store.committed, "services");
  await change(world.store, createService("db"), {
    kind: "create-secret",
    secret: sampleSecret("key"),
  });
  await world.configure({ acmeEmail: "admin@example.com" });
  await clock.advance(0);
  expect([services.mock.calls.length, clock.pending]).toEqual([0, 0]);
  expect(world.events).toMatchObject([{ type: "secret", action: "create" }]);
});

test("a route that moves gets the certificate of its new service at the switch", async () => {
  const clock = new ManualClock();
  await using world = await KeeperWorld.create(clock);
  const Moves = [{ Address: "shop.test", From: "web", To: "next" }];
  const serve = (Serving: "From" | "To") =>
    world.store.update((tx) => switchRoutes(tx, "", { Moves, Serving }));
  await world.route("shop.test:80,cert=own");
  await serve("From");
  const frame = { Name: "next", Labels: { "skep.route": "shop.test:80" } };
  const service = sampleService("next", { frame });
  await change(world.store, { kind: "create-service", service, revision: sampleRevision("next") });
  await world.elect();
  await clock.advance(0);
  await serve("To");
  await hasKinds(world, "local-certificate", "local-root", "route-owners");
});

test("local names get a certificate for servers, which is renewed under the same root", async () => {
  const clock = new ManualClock();
  await using world = await KeeperWorld.create(clock);
  await world.route("shop.test:80", "*.shop.test:80", "plain.test:80,tls=off");
  expect(world.status("shop.test:80")).toEqual({ state: "pending" });
  await world.elect();
  await hasKinds(world, "local-certificate", "local-root");
  const { localRoot } = world.certificates();
  const first = world.status("shop.test:80").served!;
  const [root, leaf] = [new X509Certificate(localRoot!), new X509Certificate(first.chainPem)];
  expect(localRoot).not.toContain("KEY");
  expect([root.ca, leaf.ca, leaf.checkIssued(root), leaf.verify(root.publicKey)]).toEqual([
    true,
    false,
    true,
    true,
  ]);
  expect([leaf.subjectAltName, leaf.keyUsage]).toEqual([
    "DNS:*.shop.test, DNS:shop.test",
    ["1.3.6.1.5.5.7.3.1"],
  ]);

  await clock.advance(56 * DAY_MS);
  expect(world.actions()).toEqual(["issued"]);
  await clock.advance(4 * DAY_MS + HOUR_MS);
  await waitFor(() => expect(world.status("shop.test:80").served?.id).not.toBe(first.id));
  await hasKinds(world, "local-certificate", "local-root");
  expect([world.certificates().localRoot, world.actions()]).toEqual([
    localRoot,
    ["issued", "issued"],
  ]);
});

test("a new name leaves other certificates alone, and a removed name leaves its certificate", async () => {
  const clock = new ManualClock();
  await using world = await KeeperWorld.create(clock);
  await world.elect();
  await world.route("a.test:80", "b.test:80");
  await hasKinds(world, "local-certificate", "local-root");
  const { served } = world.status("a.test:80");
  await world.route("a.test:80", "b.test:80", "c.test:80");
  await hasKinds(world, "local-certificate", "local-certificate", "local-root");
  expect(world.status("a.test:80").served).toEqual(served);
  await world.route("a.test:80");
  await hasKinds(world, "local-certificate", "local-root");
  await waitFor(() => expect(world.status("b.test:80").state).toBe("pending"));
  expect(world.status("a.test:80").state).toBe("ready");
  await world.route();
  await hasKinds(world, "local-root");
  await clock.advance(HOUR_MS);
  expect(clock.pending).toBe(0);
});

test("a thousand local names take ten certificates, in one command", async () => {
  await using world = await KeeperWorld.create(new ManualClock());
  const routes = Array.from({ length: 1_000 }, (_, n) => `shop${n}.test:80`);
  await world.route(...routes);
  const { sequence } = world.store.committed;
  await world.elect();
  await waitFor(() => expect(world.kinds()).toHaveLength(11));
  expect(world.store.committed.sequence - sequence).toBe(2); // the other one has the root
  expect(routes.filter((route) => world.status(route).state !== "ready")).toEqual([]);
});

test("a name that leads elsewhere is pending, then failing once, and then causes no writes", async () => {
  const clock = new ManualClock();
  await using world = await KeeperWorld.create(clock);
  world.intercept = () => "another server";
  await world.route("shop.example.com:80");
  await world.elect();
  await hasKinds(world, "certificate-status");
  const problem = expect.stringContaining("127.0.0.1 (another text)");
  expect([world.status("shop.example.com:80"), world.actions()]).toEqual([
    { state: "pending", problem },
    [],
  ]);
  await world.depose();
  await clock.advance(MINUTE_MS);
  await world.elect();
  await waitFor(() =>
    expect(world.status("shop.example.com:80")).toEqual({ state: "failing", problem }),
  );
  // Without an address there is no request, which the manual clock could make time out.
  world.addresses = [];
  await world.elect();
  await waitFor(() => expect(world.status("shop.example.com:80").problem).toContain("no address"));
  await clock.advance(HOUR_MS);
  const [{ sequence }, lookups] = [world.store.committed, world.lookups];
  await clock.advance(HOUR_MS);
  expect(world.lookups - lookups).toBe(60);
  expect([world.store.committed.sequence, world.actions()]).toEqual([sequence, ["failed"]]);
  await world.route();
  await hasKinds(world);
});

test("without the check, nothing is resolved, and nothing is ordered before a router runs", async () => {
  await using world = await KeeperWorld.create(new ManualClock());
  await world.configure({ acmeCheck: "off" });
  await world.route("shop.example.com:80");
  await world.elect();
  await waitFor(() =>
    expect(world.status("shop.example.com:80").problem).toBe("no router is running"),
  );
  expect(world.lookups).toBe(0);
});

test("unused records go: an order at once, a failure after an hour, a certificate at its end", async () => {
  const clock = new ManualClock();
  await using world = await KeeperWorld.create(clock);
  const key = "shop.example.com";
  await world.store.update((tx) => {
    const failure = nextFailure(
      undefined,
      { kind: "invalid", problem: "" },
      { directory: "d", settings: "" },
      tx.atMs,
    );
    const facts = { directory: "d", notAfterMs: tx.atMs + DAY_MS };
    createRecord(tx, { kind: "acme-certificate", key, facts });
    createRecord(tx, { kind: "certificate-status", key, facts: { failure } });
    createRecord(tx, { kind: "acme-order", key, facts: { account: "a" } });
  });
  await world.elect();
  await hasKinds(world, "acme-certificate", "certificate-status");
  await clock.advance(DAY_MS - HOUR_MS);
  expect(world.kinds()).toEqual(["acme-certificate"]);
  await clock.advance(HOUR_MS);
  expect(world.kinds()).toEqual([]);
});

test("expiry has metrics, and one event for each certificate, also across elections", async () => {
  const clock = new ManualClock();
  await using world = await KeeperWorld.create(clock);
  const rotate = async (): Promise<number> => {
    const { certificatePem, keyPem } = await selfSigned(["a.test"], { nowMs: clock.wallMs() });
    await world.secret("tls", certificatePem + keyPem);
    return (clock.wallMs() + 90 * DAY_MS) / 1_000;
  };
  const values = (): number[][] =>
    certificateMetrics({ view: world.store.committed }, clock.wallMs()).map(({ samples }) =>
      samples.map(({ value }) => value),
    );
  const end = await rotate();
  await world.route("a.test:80,cert=tls", "a.test/api:80,cert=tls", "b.test:80,cert=absent");
  await world.elect();
  await clock.advance(76 * DAY_MS - 1);
  expect([values(), world.actions()]).toEqual([
    [
      [end, 0],
      [0, 0],
    ],
    [],
  ]);
  await clock.advance(1);
  await world.elect();
  await clock.advance(DAY_MS);
  expect([values(), world.actions()]).toEqual([
    [
      [end, 0],
      [1, 0],
    ],
    ["expiring"],
  ]);
  expect(world.events.at(-1)?.attributes).toEqual({
    name: "a.test",
    expires: "2026-04-01T00:00:00.000Z",
  });
  const nextEnd = await rotate();
  expect(values()).toEqual([
    [nextEnd, 0],
    [0, 0],
  ]);
  await clock.advance(76 * DAY_MS);
  expect(world.actions()).toEqual(["expiring", "expiring"]);
});
