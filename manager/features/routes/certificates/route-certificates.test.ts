/** Certificates of one's own. */
import { execFileSync, spawnSync } from "node:child_process";
import { createPrivateKey } from "node:crypto";

import { expect, test } from "vitest";

import { DAY_MS } from "../../../../shared/core/time.js";
import { InvalidArgumentError } from "../../../../shared/errors/cluster-error.js";
import { parseRoute } from "../../../../shared/model/route.js";
import { createRoot, rsa } from "../../../../test/certificates.js";
import { selfSigned } from "../../../../test/routes/self-signed.js";
import { describeIf } from "../../../../test/setup/requirements.js";
import { sampleSecret } from "../../../../test/store/samples.js";
import { change, newStore } from "../../../../test/store/writes.js";
import type { StoreView } from "../../../store/core/view.js";
import { readKeyPair } from "./key-pair.js";
import { checkOwnCertificate, routeCertificates } from "./route-certificates.js";

const NOW_MS = Date.UTC(2026, 0, 1);
const { certificatePem, keyPem } = await selfSigned(["Example.com", "*.example.com"], {
  nowMs: NOW_MS,
});
const PAIR = certificatePem + keyPem;
const other = await createRoot();
const weak = await selfSigned(["example.com"], { algorithm: rsa(1_024) });

async function viewWith(text: string): Promise<StoreView> {
  const { store } = newStore();
  await change(store, { kind: "create-secret", secret: sampleSecret("tls", { data: btoa(text) }) });
  return store.committed;
}

function encrypted(type: "pkcs8" | "sec1"): string {
  return createPrivateKey(keyPem).export({
    type,
    format: "pem",
    cipher: "aes-128-cbc",
    passphrase: "secret",
  });
}

test.each(["example.com", "shop.example.com", "*.example.com"])(
  "%s is served from PEM in any order and form",
  async (host) => {
    const sec1 = createPrivateKey(keyPem).export({ type: "sec1", format: "pem" });
    const text = `Bag Attributes\n${sec1}${other.certificatePem}${certificatePem}`;
    const view = await viewWith(text.replaceAll("\n", "\r\n"));
    const route = parseRoute(`${host}:80,cert=tls`);
    checkOwnCertificate(view, route, NOW_MS);
    expect(routeCertificates(view, NOW_MS).of(route)).toMatchObject({
      state: "ready",
      served: {
        chainPem: certificatePem + other.certificatePem,
        keyPem,
        issuer: "Example Server",
        notAfterMs: NOW_MS + 90 * DAY_MS,
      },
    });
  },
);

test.each([
  ["does not exist", PAIR, "example.com:80,cert=absent"],
  ["belongs to the router", PAIR, "example.com:80,cert=Skep.Router.root"],
  ["has no certificate in PEM format", "hello", undefined],
  ["is binary or UTF-16", Buffer.from(PAIR, "utf16le").toString(), undefined],
  ["has no private key", certificatePem, undefined],
  ["has an encrypted key", certificatePem + encrypted("pkcs8"), undefined],
  ["has an encrypted key", certificatePem + encrypted("sec1"), undefined],
  ["does not match", certificatePem + other.keyPem, undefined],
  ["has a damaged certificate", PAIR.replace("MII", "AAA"), undefined],
  ["has an unsupported key", weak.certificatePem + weak.keyPem, undefined],
  ["for no DNS name", other.certificatePem + other.keyPem, undefined],
  ["for example.com, *.example.com, not for a.b.example.com", PAIR, "a.b.example.com:80,cert=tls"],
  ["not for *.b.example.com", PAIR, "*.b.example.com:80,cert=tls"],
])(
  "refuses, and serves nothing: %s",
  async (problem, text, routeText = "example.com:80,cert=tls") => {
    const [view, route] = [await viewWith(text), parseRoute(routeText)];
    expect(() => checkOwnCertificate(view, route, NOW_MS)).toThrow(InvalidArgumentError);
    expect(routeCertificates(view, NOW_MS).of(route)).toEqual({
      state: "failing",
      problem: expect.stringContaining(problem),
    });
  },
);

test("warns before the start and near the end; an expired certificate is refused, but served", async () => {
  const [view, route] = [await viewWith(PAIR), parseRoute("example.com:80,cert=tls")];
  const at = (days: number): unknown[] => {
    const { problem, served, state } = routeCertificates(view, NOW_MS + days * DAY_MS).of(route);
    return [state, served !== undefined, problem];
  };
  const advice = "2026-04-01T00:00:00Z; replace it with `skep secret rotate tls FILE`";
  expect([at(-1), at(75), at(76), at(90)]).toEqual([
    ["ready", true, "the certificate is not valid until 2025-12-31T23:00:00Z"],
    ["ready", true, undefined],
    ["ready", true, `the certificate expires at ${advice}`],
    ["failing", true, `the certificate expired at ${advice}`],
  ]);
  expect(() => checkOwnCertificate(view, route, NOW_MS + 90 * DAY_MS)).toThrow(
    "cannot serve example.com: the certificate expired",
  );
});

describeIf(
  "pairs of OpenSSL",
  spawnSync("openssl", ["version"]).error && "there is no openssl",
  () => {
    test.each([
      ["rsa:2048", "object"],
      ["ed25519", "object"],
      ["ec -pkeyopt ec_paramgen_curve:P-521", "object"],
      ["ec -pkeyopt ec_paramgen_curve:secp256k1", "unsupported key"],
      ["rsa-pss", "unsupported key"],
      ["ec -pkeyopt ec_paramgen_curve:P-256 -pkeyopt ec_param_enc:explicit", "explicit curve"],
      ["ed25519 -set_serial -5", "negative serial"],
    ])("-newkey %s", (flags, expected) => {
      const words = `req -x509 -nodes -subj /CN=a -keyout - -newkey ${flags}`.split(" ");
      const pair = readKeyPair(execFileSync("openssl", words, { stdio: "pipe" }).toString());
      expect(typeof pair === "string" ? pair : typeof pair).toContain(expected);
    });
  },
);
