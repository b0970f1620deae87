/** The keeper with lego, Knot and Pebble on the loopback interface. A container is a shell in a folder. */
import { execFile, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { promisify } from "node:util";

import { afterEach, beforeEach, expect, onTestFinished, test } from "vitest";

import { hasApt } from "../../../deploy/provision/apt.mjs";
import { createRecord } from "../../../manager/store/records/write-records.js";
import { DAY_MS, MINUTE_MS } from "../../../shared/core/time.js";
import { KeeperWorld } from "../../routes/keeper-world.js";
import { Knot } from "../../routes/knot.js";
import { knotCredentials, provideLego } from "../../routes/lego.js";
import { addLegoNode, type LegoContainer } from "../../routes/lego-node.js";
import { Pebble, type PebbleOptions } from "../../routes/pebble.js";
import { selfSigned } from "../../routes/self-signed.js";
import { skippingClock } from "../../routes/skipping-clock.js";
import { closedAddress } from "../../setup/closed-address.js";
import { describeIf } from "../../setup/requirements.js";
import { revealed } from "../../setup/revealed.js";
import { waitFor } from "../../setup/wait-for.js";

const APEX = "shop.example.com";
const WILDCARD = `*.${APEX}`;

const clock = skippingClock();
let world: KeeperWorld;
let knot: Knot;
/** The specs and commands of all containers. */
let visible: unknown[];
const shells: (() => void)[] = [];

function startShell(words: readonly string[], programs: string): LegoContainer {
  const cwd = mkdtempSync(join(tmpdir(), "skep-lego-"));
  const env = { PATH: `${programs}:/usr/bin:/bin` };
  const main = spawn("env", words, { cwd, env, detached: true, stdio: "ignore" });
  shells.push(() => {
    if (main.exitCode === null && main.signalCode === null) process.kill(-main.pid!, "SIGKILL");
    rmSync(cwd, { recursive: true, force: true });
  });
  return {
    async run({ command, input }, signal) {
      visible.push(command);
      const running = promisify(execFile)("env", command, { cwd, env, signal });
      if (input) Readable.from(input).pipe(running.child.stdin!);
      return (await running).stdout;
    },
    remove: () => void main.kill(),
  };
}

async function startPebble(options: Partial<PebbleOptions> = {}): Promise<Pebble> {
  const pebble = await Pebble.start({
    validationPort: world.port,
    dns: { server: knot.server },
    ...options,
  });
  onTestFinished(() => pebble[Symbol.asyncDispose]());
  await world.configure({ acmeDirectory: pebble.directory, acmeRoots: pebble.rootsPem });
  await world.elect();
  return pebble;
}

function issued(host: string, before?: string): Promise<string> {
  return waitFor(() => {
    const { problem, served } = world.status(`${host}:80`);
    if (served === undefined || served.id === before) throw new Error(problem ?? "not renewed");
    return served.id;
  });
}

function problem(expected: RegExp): Promise<void> {
  return waitFor(() => expect(world.status(`${WILDCARD}:80`).problem).toMatch(expected));
}

describeIf("DNS challenges", hasApt() ? undefined : "there is no apt", () => {
  beforeEach(async () => {
    const programs = await provideLego();
    clock.skippedMs = 0;
    visible = [];
    world = await KeeperWorld.create(clock);
    knot = await Knot.start({ zone: "example.com", records: ["other A 127.0.0.1"] });
    await addLegoNode(world, ({ id }) => {
      const { template } = world.store.committed.revision(id, 1)!;
      visible.push(template);
      return startShell(template.ContainerSpec!.Command!, programs);
    });
    await world.secret("dns", `${knotCredentials(knot)}UNUSED="it's $(exit 1)"`);
    // lego would otherwise ask the machine's resolver, and name servers on port 53.
    await world.configure({ acmeDnsResolvers: knot.server, acmeDnsCheck: "off" });
    await world.configure({ acmeDns: "rfc2136", acmeDnsCredentials: "dns", acmeDnsDomains: APEX });
    await world.route(`${WILDCARD}:80`);
  });
  afterEach(async () => {
    await world[Symbol.asyncDispose]();
    for (const end of shells.splice(0)) end();
    await knot[Symbol.asyncDispose]();
  });

  test("names with either challenge share one bound account, and nothing stays or is shown", async () => {
    const key = Buffer.alloc(32, 7).toString("base64url");
    await world.secret("binding", `kid:${key}`);
    await world.configure({ acmeBinding: "binding" });
    const pebble = await startPebble({ bindings: { kid: key } });
    await issued(WILDCARD);
    expect(world.lookups).toBe(0);
    const hosts = [WILDCARD, APEX, `${"long".repeat(15)}.${APEX}`, "other.example.com"];
    clock.skippedMs = MINUTE_MS;
    await world.route(...hosts.map((host) => `${host}:80`));
    for (const host of hosts) await issued(host);

    expect(pebble.log.match(/accounts in memory/g)).toHaveLength(1);
    expect(pebble.log.match(/Added order/g)).toHaveLength(hosts.length);
    expect(new Set(pebble.log.match(/(?<=validate w\/ HTTP: http:..)[^:]+/g))).toEqual(
      new Set(["other.example.com"]),
    );
    expect(await knot.lookUp(`_acme-challenge.${APEX}`, "TXT")).toEqual([]);
    expect(world.store.committed.services()).toHaveLength(1);
    expect(
      revealed([visible, world.lines, world.events], knot.key.secret, key, "PRIVATE KEY"),
    ).toEqual([]);
  });

  test("a renewal has a new key and the new contact, and names what it replaces if lego can", async () => {
    const pebble = await startPebble({
      hasRenewalInfo: true,
      lifetimeSeconds: (90 * DAY_MS) / 1_000,
    });
    const first = await issued(WILDCARD);
    const key = () => world.status(`${WILDCARD}:80`).served?.keyPem;
    const firstKey = key();
    await world.configure({ acmeEmail: "new@example.com" });
    clock.skippedMs = 62 * DAY_MS;
    await world.elect();
    await issued(WILDCARD, first);
    expect(key()).not.toBe(firstKey);
    expect(pebble.log).toContain("POST /my-account/");
    const help = execFileSync(join(await provideLego(), "lego"), [
      "--path",
      tmpdir(),
      "help",
      "renew",
    ]);
    expect(pebble.log.includes("is a replacement of")).toBe(help.includes("--ari-disable"));
  });

  test("each mistake is named, and its correction ends the wait", async () => {
    await world.configure({ acmeDns: "rfc2137" });
    await startPebble();
    await problem(/^lego failed: unrecognized DNS provider: rfc2137; the next/);
    await world.secret("dns", "RFC2136_SERVER=misnamed");
    await world.configure({ acmeDns: "rfc2136" });
    await problem(/^lego failed: \w+: some credentials information are missing: \w+_NAMESERVER;/);
    await world.secret("dns", knotCredentials(knot, btoa("another key")));
    await problem(/^lego cannot create the TXT record: \w+: failed to insert: DNS update failed/);
    await world.configure({ acmeDnsResolvers: await closedAddress() });
    await world.secret("dns", `${knotCredentials(knot)}RFC2136_PROPAGATION_TIMEOUT=1`);
    await problem(/^lego does not find its TXT record: .*connection refused/);
    await world.configure({ acmeDnsResolvers: knot.server });
    await issued(WILDCARD);
  });

  test("a rate limit is reported with its end", async () => {
    const { certificatePem: cert, keyPem: key } = await selfSigned(["127.0.0.1"]);
    const day = new Date(Date.now() + 2 * DAY_MS).toISOString().slice(0, 10);
    const detail = `too many certificates, retry after ${day} 12:00:00 UTC`;
    const limited = { type: "urn:ietf:params:acme:error:rateLimited", status: 429, detail };
    const server = createServer({ cert, key }, ({ method }, response) => {
      const body = method === "POST" ? limited : { newNonce: url, newAccount: url, newOrder: url };
      response.writeHead(method === "POST" ? 429 : 200, {
        "replay-nonce": "n",
        "retry-after": "86400",
      });
      response.end(JSON.stringify(body));
    });
    onTestFinished(() => server.close().closeAllConnections());
    await once(server.listen(0, "127.0.0.1"), "listening");
    const url: string = `https://127.0.0.1:${(server.address() as AddressInfo).port}/`;
    const facts = { url, suffix: "suffix", email: "" };
    await world.store.update((tx) =>
      createRecord(tx, { kind: "acme-account", key: url, facts, privateText: key }),
    );
    await world.configure({ acmeDirectory: url, acmeRoots: cert });
    await world.elect();
    await problem(
      new RegExp(`^the authority answered: ${detail}; the next attempt is at ${day}T12`),
    );
  });

  test("a record that the authority does not see is a failed validation", async () => {
    await startPebble({ dns: { all: "127.0.0.1" } });
    await problem(/^the authority answered: No TXT records found for DNS challenge;/);
    expect(world.store.committed.records()).toContainEqual(
      expect.objectContaining({ facts: { failure: expect.objectContaining({ kind: "invalid" }) } }),
    );
    expect(await knot.lookUp(`_acme-challenge.${APEX}`, "TXT")).toEqual([]);
  });
});
