/** The keeper and its ACME client against Pebble, on the loopback interface. */
import { X509Certificate } from "node:crypto";

import { expect, test } from "vitest";

import { hasApt } from "../../../deploy/provision/apt.mjs";
import { findRecord } from "../../../manager/store/records/core/read-records.js";
import { DAY_MS, HOUR_MS, MINUTE_MS } from "../../../shared/core/time.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import { KeeperWorld } from "../../routes/keeper-world.js";
import { Pebble, type PebbleOptions } from "../../routes/pebble.js";
import { skippingClock } from "../../routes/skipping-clock.js";
import { describeIf } from "../../setup/requirements.js";
import { revealed } from "../../setup/revealed.js";
import { waitFor } from "../../setup/wait-for.js";
import { ADD_OLD_MANAGER, migrateRecords } from "../../store/old-manager.js";
import { change } from "../../store/writes.js";

const HOST = "shop.example.com";
const ROUTE = `${HOST}:3000`;

async function startPebble(
  world: KeeperWorld,
  options: Partial<PebbleOptions> = {},
): Promise<Pebble> {
  const pebble = await Pebble.start({
    validationPort: world.port,
    dns: { all: "127.0.0.1" },
    ...options,
  });
  await world.configure({ acmeDirectory: pebble.directory, acmeRoots: pebble.rootsPem });
  return pebble;
}

/** @returns the id of a certificate other than `before` */
function issued(world: KeeperWorld, before?: string, route = ROUTE): Promise<string> {
  return waitFor(() => {
    const { problem, served } = world.status(route);
    if (served === undefined || served.id === before) throw new Error(problem ?? "not renewed");
    return served.id;
  });
}

function problem(world: KeeperWorld, text: string): Promise<void> {
  return waitFor(() => expect(world.status(ROUTE).problem).toContain(text));
}

const isValidation = ({ headers }: { headers: { "user-agent"?: string | undefined } }): boolean =>
  headers["user-agent"] !== "skep-name-check";

describeIf("certificates from Pebble", hasApt() ? undefined : "there is no apt", () => {
  test("each name gets one order from one account, and no key is shown", async () => {
    await using world = await KeeperWorld.create(systemClock);
    await using pebble = await startPebble(world);
    // The second has more than the 64 characters of a common name.
    const hosts = [HOST, `${"long".repeat(15)}.example.com`, "example.com", "www.example.com"];
    await world.configure({ acmeEmail: "admin@example.com" });
    await world.route(
      ...hosts.map((host) => `${host}:3000`),
      `${HOST}/api:8080`,
      "plain.example.com:80,tls=off",
    );
    await world.elect();
    for (const host of hosts) await issued(world, undefined, `${host}:3000`);

    expect(pebble.orders()).toEqual(Object.fromEntries(hosts.map((host) => [host, 1])));
    expect(pebble.log.match(/accounts in memory/g)).toHaveLength(1);
    const { served, state } = world.status(ROUTE);
    const [leaf, issuer] = served!.chainPem
      .split(/(?=-----BEGIN)/)
      .map((pem) => new X509Certificate(pem));
    expect([state, leaf!.checkHost(HOST), leaf!.verify(issuer!.publicKey)]).toEqual([
      "ready",
      HOST,
      true,
    ]);
    expect(issuer!.verify(new X509Certificate(pebble.issuingRootPem).publicKey)).toBe(true);
    expect(world.kinds()).toEqual([
      "acme-account",
      "acme-certificate",
      "acme-certificate",
      "acme-certificate",
      "acme-certificate",
      "acme-directory",
    ]);
    expect(world.events.map(({ action }) => action)).toEqual(hosts.map(() => "issued"));
    const records = world.store.committed.records();
    const shown = JSON.stringify([world.events, world.lines, records.map(({ facts }) => facts)]);
    expect(revealed(shown, "PRIVATE KEY")).toEqual([]);
    expect(records.filter(({ data }) => data !== "" && shown.includes(data))).toEqual([]);
  });

  test("certificates are issued during an upgrade, and outlast their move out of secrets", async () => {
    await using world = await KeeperWorld.create(systemClock);
    await using pebble = await startPebble(world);
    await change(world.store, ADD_OLD_MANAGER);
    const routes = [ROUTE, "shop.test:80"];
    const ids = () => Promise.all(routes.map((route) => issued(world, undefined, route)));
    await world.route(...routes);
    await world.elect();
    const before = await ids();
    expect(world.kinds()).toEqual([]);

    await migrateRecords(world.store);
    expect(world.store.committed.secrets()).toEqual([]);
    await world.route(...routes, "example.com:80");
    await world.elect();
    await issued(world, undefined, "example.com:80");
    expect(await ids()).toEqual(before);
    expect(pebble.orders()).toEqual({ [HOST]: 1, "example.com": 1 });
    expect(world.actions()).toEqual(["issued", "issued", "issued"]);
  });

  test.each([
    ["the account", 1],
    ["the key", 2],
    ["the order's URL", 3],
    ["the certificate", 4],
  ])("the next leader finishes the only order if %s was not stored", async (_, lost) => {
    await using world = await KeeperWorld.create(systemClock);
    await using pebble = await startPebble(world);
    await world.route(ROUTE);
    let writes = 0;
    await world.elect(() => void (++writes === lost && world.depose()));
    await waitFor(() => expect(world.isDeposed).toBe(true));
    expect(world.status(ROUTE).served).toBeUndefined();
    await world.elect();
    await issued(world);
    expect([pebble.orders(), world.actions()]).toEqual([{ [HOST]: 1 }, ["issued"]]);
  });

  test("a renewal continues under a leader that is elected during the validation", async () => {
    const clock = skippingClock();
    await using world = await KeeperWorld.create(clock);
    await using pebble = await startPebble(world, { lifetimeSeconds: 90 * 60 });
    await world.route(ROUTE);
    await world.elect();
    const first = await issued(world);
    world.intercept = (request) => void (isValidation(request) && world.depose());
    await world.configure({ acmeEmail: "new@example.com" });
    clock.skippedMs = 61 * MINUTE_MS;
    await world.elect();
    await waitFor(() => expect(world.isDeposed).toBe(true));
    expect(world.status(ROUTE)).toMatchObject({ state: "ready", served: { id: first } });
    await waitFor(() =>
      expect(pebble.log.match(/set VALID by completed challenge/g)).toHaveLength(2),
    );
    world.intercept = () => undefined;
    await world.elect();
    await issued(world, first);
    expect(pebble.orders()).toEqual({ [HOST]: 2 });
    expect(pebble.log).toContain("POST /my-account/");
  });

  test("a renewal follows the authority's window, and names what it replaces", async () => {
    const clock = skippingClock();
    await using world = await KeeperWorld.create(clock);
    const lifetimeSeconds = (90 * DAY_MS) / 1_000;
    await using pebble = await startPebble(world, { hasRenewalInfo: true, lifetimeSeconds });
    await world.route(ROUTE);
    await world.elect();
    const first = await issued(world);
    const stored = () => findRecord(world.store.committed, "acme-certificate", HOST)!;
    await waitFor(() => expect(stored().facts.renewal?.window).toBeDefined());
    const { askAtMs, window } = stored().facts.renewal!;
    expect(askAtMs - stored().updatedAtMs).toBe(6 * HOUR_MS);
    clock.skippedMs = window!.endMs - clock.wallMs();
    await world.elect();
    await issued(world, first);
    expect(pebble.log).toMatch(/is a replacement of/);
    expect(world.actions()).toEqual(["issued", "issued"]);
  });

  test("a certificate is renewed by itself", async () => {
    await using world = await KeeperWorld.create(systemClock);
    await using pebble = await startPebble(world, { lifetimeSeconds: 8 });
    await world.route(ROUTE);
    await world.elect();
    await issued(world, await issued(world));
    expect(pebble.orders()).toEqual({ [HOST]: 2 });
  });

  test("a failed validation is reported, and the next leader waits too", async () => {
    const clock = skippingClock();
    await using world = await KeeperWorld.create(clock);
    await using pebble = await startPebble(world);
    world.addresses = ["127.0.0.1", "127.0.0.2"];
    world.intercept = (request) => (isValidation(request) ? "another server" : undefined);
    await world.route(ROUTE);
    await world.elect();
    await problem(world, "the order has failed: The key authorization file");
    await problem(world, "open port 80 of 127.0.0.2");
    expect(world.status(ROUTE).state).toBe("failing");

    world.intercept = () => undefined;
    await world.route(ROUTE, "other.example.com:80");
    await world.elect();
    await issued(world, undefined, "other.example.com:80");
    expect(pebble.orders()).toEqual({ [HOST]: 1, "other.example.com": 1 });
    clock.skippedMs = 5 * MINUTE_MS;
    await world.elect();
    await issued(world);
    expect(world.actions()).toEqual(["failed", "issued", "issued"]);
  });

  test("the authority is not contacted until the name leads to the routers", async () => {
    await using world = await KeeperWorld.create(systemClock);
    await using pebble = await startPebble(world);
    world.intercept = () => "another server";
    await world.route(ROUTE);
    await world.elect();
    await waitFor(() => expect(world.lookups).toBeGreaterThan(1));
    expect(pebble.log).not.toContain("GET /dir");
    world.intercept = () => undefined;
    await issued(world);
  });

  test("an account is bound, and each mistake in the binding is named", async () => {
    const key = Buffer.alloc(32, 0xfb).toString("base64url");
    await using world = await KeeperWorld.create(systemClock);
    await using pebble = await startPebble(world, { bindings: { "kid-1": key } });
    await world.route(ROUTE);
    await world.elect();
    await problem(world, "requires an external account binding");
    await world.configure({ acmeBinding: "binding" });
    await problem(world, "the secret binding does not exist");
    await world.secret("binding", key);
    await problem(world, "does not have the form KEY-ID:HMAC-KEY");
    await world.secret("binding", `kid-2:${key}`);
    await problem(world, `${pebble.directory} answered`);
    await world.secret("binding", `kid-1:${key}\n`);
    await issued(world);
    expect(revealed([world.lines, world.events], key)).toEqual([]);
  });

  test("an account that the authority has forgotten is replaced", async () => {
    const clock = skippingClock();
    await using world = await KeeperWorld.create(clock);
    let port: number;
    {
      await using first = await startPebble(world);
      port = Number(new URL(first.directory).port);
      await world.route("other.example.com:80");
      await world.elect();
      await issued(world, undefined, "other.example.com:80");
    }
    await using second = await startPebble(world, { port });
    await world.route(ROUTE);
    await waitFor(() => expect(world.kinds()).not.toContain("acme-account"));
    clock.skippedMs = MINUTE_MS;
    await world.elect();
    await issued(world);
    expect(second.orders()).toEqual({ [HOST]: 1 });
  });

  test("the old certificate is served until another directory has issued one", async () => {
    await using world = await KeeperWorld.create(systemClock);
    await using first = await startPebble(world);
    await using second = await Pebble.start({
      validationPort: world.port,
      dns: { all: "127.0.0.1" },
    });
    await world.route(ROUTE);
    await world.elect();
    const id = await issued(world);
    await world.configure({ acmeDirectory: second.directory });
    await problem(
      world,
      `cannot be renewed: cannot use ${second.directory}: self-signed certificate`,
    );
    expect(world.status(ROUTE)).toMatchObject({ state: "ready", served: { id } });
    await world.configure({ acmeRoots: second.rootsPem });
    await issued(world, id);
    expect([first.orders(), second.orders()]).toEqual([{ [HOST]: 1 }, { [HOST]: 1 }]);
  });
});
