// Each remedy runs as it is printed, against the real API.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, beforeEach, expect, onTestFinished, test } from "vitest";

import { DAY_MS } from "../../../../../shared/core/time.js";
import { seededRandom } from "../../../../../shared/ports/random.js";
import { STATE_FORMAT } from "../../../../../shared/rpc/state-format.js";
import { createRoot } from "../../../../../test/certificates.js";
import { runAdvice } from "../../../../../test/setup/advice.js";
import { ApiFixture } from "../../../../../test/setup/api-fixture.js";
import { testLogger } from "../../../../../test/setup/bug-watch.js";
import { patientClock } from "../../../../../test/setup/patient-clock.js";
import { runSkep } from "../../../../../test/setup/run-skep.js";
import { waitFor } from "../../../../../test/setup/wait-for.js";
import { change } from "../../../../../test/store/writes.js";
import { rootRotator } from "../../../../certificates/ca/root-rotator.js";
import { clusterTlsInfo } from "../../../../certificates/ca/tls-info.js";
import { runLoops } from "../../../../leader/loops/control-loop.js";
import { ruleInput } from "../../rule-input.js";
import { findExpiringClients, findExpiringRoot } from "./cluster-certificates.js";

let api: ApiFixture;
beforeEach(async () => {
  api = await ApiFixture.start();
});
afterEach(() => api[Symbol.asyncDispose]());

const skep = (line: string) => runSkep(line.split(" "), { socketPath: api.socketPath });

function findings(daysLater = 0) {
  const view = api.store.committed;
  const nowMs = patientClock.wallMs() + daysLater * DAY_MS;
  const input = ruleInput(view, { managerStatus: () => undefined }, nowMs);
  return [...findExpiringRoot(input), ...findExpiringClients(input)];
}

function addClient(lifeDays: number, daysLeft: number) {
  const expiresAtMs = patientClock.wallMs() + daysLeft * DAY_MS;
  const times = { createdAtMs: expiresAtMs - lifeDays * DAY_MS, expiresAtMs };
  const clientCertificates = [{ id: "ab", name: "ci", role: "operator", ...times } as const];
  return change(api.store, { kind: "update-cluster", clientCertificates });
}

test.each([
  [365, 15],
  [14, 1],
  [1, -1],
])("a client's certificate for %i days with %i left is no problem", async (life, left) => {
  await addClient(life, left);
  expect(findings()).toEqual([]);
});

test.each([
  ["expires", "create", 13],
  ["expires", "revoke", 13],
  ["expired", "create", -1],
  ["expired", "revoke", -1],
])("a client's certificate that %s needs client-cert %s", async (word, verb, left) => {
  const folder = mkdtempSync(join(tmpdir(), "skep-client-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  await addClient(365, left);
  const { cause, remedy } = findings()[0]!;
  expect(cause).toContain(`The certificate of the client ci ${word} on 2`);
  await runAdvice(remedy, `client-cert ${verb}`, skep, { DIRECTORY: folder });
  expect(findings()).toEqual([]);
});

test("the root is a problem from 90 days before its end until its rotation is complete", async () => {
  const { managerId: nodeId, store } = api;
  const authority = await createRoot({ lifeMs: 89 * DAY_MS });
  await change(store, { kind: "update-cluster", authority });
  const severities = [-2, 0, 83].map((days) => findings(days)[0]?.severity);
  expect(severities).toEqual([undefined, "warning", "critical"]);

  const term = new AbortController();
  onTestFinished(() => term.abort());
  const random = seededRandom("root");
  const context = { store, clock: patientClock, random, logger: testLogger };
  void runLoops([rootRotator(context)], context, term.signal);
  // The node follows the rotation, first to the new issuer and then to the new root.
  const reportRoot = () => {
    const { description, status } = store.committed.node(nodeId)!;
    const TLSInfo = clusterTlsInfo(store.committed.cluster()!);
    return change(store, {
      kind: "observe-node",
      nodeId,
      status,
      description: { ...description, TLSInfo, Release: { StateFormat: STATE_FORMAT } },
    });
  };
  await reportRoot();
  const rotation = runAdvice(findings()[0]!.remedy, "swarm ca", skep);
  await waitFor(() => expect(findings()[0]?.remedy).toContain("Its rotation waits for every node"));
  await reportRoot();
  await waitFor(() => expect(findings()).toEqual([]));
  await reportRoot();
  await rotation;
});
