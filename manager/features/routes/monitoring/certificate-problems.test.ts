// Each remedy runs as it is printed, against the real API. The tests store what an ACME order would.
import { afterEach, beforeEach, expect, test } from "vitest";

import { DAY_MS, HOUR_MS, MINUTE_MS } from "../../../../shared/core/time.js";
import { ROUTER_SERVICE } from "../../../../shared/model/router.js";
import { STACK_LABEL } from "../../../../shared/model/stack.js";
import { selfSigned } from "../../../../test/routes/self-signed.js";
import { runAdvice } from "../../../../test/setup/advice.js";
import { ApiFixture } from "../../../../test/setup/api-fixture.js";
import { patientClock } from "../../../../test/setup/patient-clock.js";
import { runSkep } from "../../../../test/setup/run-skep.js";
import { createRecord } from "../../../store/records/write-records.js";
import { type FailedAttempt, nextFailure, nextStep } from "../certificates/core/attempts.js";
import { acmeState } from "../certificates/name-state.js";
import { noteStatus } from "../certificates/note-status.js";
import { findCertificateProblems } from "./certificate-problems.js";

const SHOP = "shop.example.com";
const WWW = "www.example.com";
const HOSTS = [SHOP, WWW];

/** It is valid for 90 days. */
async function pemOfAge(days: number): Promise<string> {
  const pair = await selfSigned(HOSTS, { nowMs: patientClock.wallMs() - days * DAY_MS });
  return pair.certificatePem + pair.keyPem;
}
const files = { "/old.pem": await pemOfAge(80), "/new.pem": await pemOfAge(0) };

let api: ApiFixture;
beforeEach(async () => {
  api = await ApiFixture.start();
});
afterEach(() => api[Symbol.asyncDispose]());

function findings(daysLater = 0) {
  const view = api.store.committed;
  const nowMs = patientClock.wallMs() + daysLater * DAY_MS;
  return findCertificateProblems({ view, nowMs, absentManagers: new Map() });
}

const route = (routes: string) =>
  api.create("web", { Labels: { "skep.route": routes, [STACK_LABEL]: "shop" } });
const stateOf = (host: string) => acmeState(api.store.committed).of(host);

const fail = (host: string, attempt: FailedAttempt) =>
  api.store.update((tx) => {
    const failure = nextFailure(undefined, attempt, stateOf(host), tx.atMs);
    noteStatus(tx, "certificate-status", host, { failure });
  });

/** Issues the certificates for which the leader would not wait. */
const issueDue = () =>
  api.store.update((tx) => {
    for (const key of HOSTS.filter((host) => nextStep(stateOf(host), tx.atMs).kind !== "wait")) {
      const facts = { directory: stateOf(key).directory, notAfterMs: tx.atMs + 90 * DAY_MS };
      createRecord(tx, { kind: "acme-certificate", key, facts, privateText: files["/new.pem"] });
      noteStatus(tx, "certificate-status", key, { check: undefined, failure: undefined });
    }
  });

function skep(line: string) {
  const clock = { ...patientClock, sleep: issueDue };
  return runSkep(line.split(" "), { socketPath: api.socketPath, files, clock });
}

async function expectRemedy(command: string): Promise<void> {
  await runAdvice(findings()[0]!.remedy, command, skep, { FILE: "/new.pem" });
  expect(findings()).toEqual([]);
}

test("an own certificate that expires is one problem for all its names", async () => {
  await skep("secret create tls /old.pem");
  await route(`${WWW}:80,cert=tls ${SHOP}:80,cert=tls plain.test:80,tls=off`);
  expect(findings(-5)).toEqual([]);
  expect(findings()).toMatchObject([
    { severity: "warning", stacks: ["shop"], cause: expect.stringContaining(`${SHOP} expires on`) },
    { causedBy: [`certificate.route/${SHOP}`] },
  ]);
  expect(findings(11)[0]?.severity).toBe("critical");
  await expectRemedy("secret rotate");
});

test("a first order has time, until it fails", async () => {
  await route(`${SHOP}:80`);
  expect(findings()).toMatchObject([{ opensAfterMs: 15 * MINUTE_MS }]);
  await fail(SHOP, { kind: "invalid", problem: "port 80 is closed" });
  expect(findings()[0]?.cause).toBe(`The certificate of ${SHOP} is missing: port 80 is closed`);
  expect(findings()[0]).not.toHaveProperty("opensAfterMs");
  await expectRemedy(`route retry ${SHOP}`);
});

test("a name that leads to no router is the effect of routers that do not run", async () => {
  await route(`${SHOP}:80`);
  const check = { problem: "no answer", sinceMs: 0, isLasting: true };
  await api.store.update((tx) => noteStatus(tx, "certificate-status", SHOP, { check }));
  expect(findings()[0]?.causedBy).toContain(`service.replicas/${ROUTER_SERVICE}`);
  await expectRemedy(`route retry ${SHOP}`);
});

test("an outage of the authority is one problem", async () => {
  await route(`${SHOP}:80 ${WWW}:80`);
  for (const host of HOSTS) await fail(host, { kind: "unavailable", problem: "no answer" });
  expect(findings().map(({ causedBy }) => causedBy)).toEqual([
    undefined,
    [`certificate.route/${SHOP}`],
  ]);
  await expectRemedy("route retry");
});

test("no retry is advised that the authority's limits forbid", async () => {
  await route(`${SHOP}:80`);
  await fail(SHOP, { kind: "rate-limited", problem: "too many", retryAfterMs: DAY_MS });
  expect(findings()[0]?.remedy).not.toContain("route retry");
  expect(findings(2)[0]?.remedy).toContain("route retry");
});

test("a renewal may fail for an hour, unless the certificate is about to expire", async () => {
  await route(`${SHOP}:80`);
  await issueDue();
  expect(findings(65)).toEqual([]);
  await fail(SHOP, { kind: "refused", problem: "CAA forbids it" });
  expect(findings(65)).toMatchObject([
    {
      cause: `The certificate of ${SHOP} cannot be renewed: CAA forbids it`,
      opensAfterMs: HOUR_MS,
    },
  ]);
  expect(findings(80)[0]?.cause).toMatch(/expires on [\d-]+: CAA forbids it$/);
  expect(findings(80)[0]).not.toHaveProperty("opensAfterMs");
});
