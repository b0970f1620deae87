/** Renewal information from a mock, because Pebble cannot move a window or refuse on request. */
import "reflect-metadata"; // @peculiar/x509 does not load without it

import { json } from "node:stream/consumers";

import * as x509 from "@peculiar/x509";
import { expect, test } from "vitest";

import { findRecord } from "../../manager/store/records/core/read-records.js";
import { createRecord } from "../../manager/store/records/write-records.js";
import { newKeys, privateKeyPem } from "../../shared/certificate-request.js";
import { DAY_MS, HOUR_MS } from "../../shared/core/time.js";
import { waitFor } from "../setup/wait-for.js";
import { KeeperWorld } from "./keeper-world.js";
import { skippingClock } from "./skipping-clock.js";

const HOST = "shop.example.com";
/** The example of RFC 9773, 4.1. */
const [KEY_ID, SERIAL] = ["69885b6b87464041e1b37b847ba0ae2cde01c8d4", "0087654321"];
const ID = "aYhba4dGQEHhs3uEe6CuLN4ByNQ.AIdlQyE";

async function storeCertificate(world: KeeperWorld, directory: string): Promise<void> {
  const keys = await newKeys();
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    keys,
    serialNumber: SERIAL,
    extensions: [new x509.AuthorityKeyIdentifierExtension(KEY_ID)],
  });
  const keyPem = await privateKeyPem(keys.privateKey);
  await world.store.update((tx) => {
    const account = { url: `${directory}account`, suffix: "suffix", email: "" };
    createRecord(tx, { kind: "acme-account", key: directory, facts: account, privateText: keyPem });
    const facts = { directory, notAfterMs: tx.atMs + 90 * DAY_MS };
    const privateText = keyPem + certificate.toString("pem");
    createRecord(tx, { kind: "acme-certificate", key: HOST, facts, privateText });
  });
}

test("a window that moves into the past begins an order, which outlasts a refused `replaces`", async () => {
  const clock = skippingClock();
  await using world = await KeeperWorld.create(clock);
  const url = `http://127.0.0.2:${world.port}/`;
  const inDays = (days: number) => new Date(Date.now() + days * DAY_MS).toISOString();
  const windows = [60, -2].map((day) => ({ start: inDays(day), end: inDays(day + 1) }));
  const replaced: (string | undefined)[] = [];
  await world.serve("127.0.0.2", (request, response) => {
    const answer = (status: number, body: object, headers = {}) =>
      response.writeHead(status, { "replay-nonce": "n", ...headers }).end(JSON.stringify(body));
    if (request.url === `/info/${ID}`)
      answer(200, { suggestedWindow: windows.shift() }, { "retry-after": "7200" });
    else if (request.url === "/new")
      void json(request).then((body) => {
        const payload = Buffer.from((body as { payload: string }).payload, "base64url");
        const { replaces } = JSON.parse(payload.toString()) as { replaces?: string };
        replaced.push(replaces);
        if (replaces) answer(409, { type: "urn:ietf:params:acme:error:alreadyReplaced" });
        else answer(201, {}, { location: `${url}order` });
      });
    else answer(200, { newNonce: url, newOrder: `${url}new`, renewalInfo: `${url}info` });
  });
  await world.configure({ acmeDirectory: url });
  await storeCertificate(world, url);
  await world.route(`${HOST}:80`);
  await world.elect();
  const stored = () => findRecord(world.store.committed, "acme-certificate", HOST)!;
  await waitFor(() =>
    expect(stored().facts.renewal?.askAtMs).toBe(stored().updatedAtMs + 2 * HOUR_MS),
  );
  expect(replaced).toEqual([]);

  clock.skippedMs = 2 * HOUR_MS;
  await world.elect();
  await waitFor(() => expect(replaced).toEqual([ID, undefined]));
  expect(world.actions()).toEqual(["issued"]);
});
