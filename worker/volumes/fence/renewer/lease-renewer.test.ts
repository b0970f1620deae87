import { expect, onTestFinished, test } from "vitest";

import type { NodeId } from "../../../../shared/model/ids.js";
import type { RenewRequest } from "../../../../shared/model/standby/renewal.js";
import { silentLogger } from "../../../../shared/ports/logger.js";
import { ManualClock } from "../../../../shared/ports/manual-clock.js";
import { LeaseRenewer } from "./lease-renewer.js";

const LEASE = { id: "lease", standbyId: "standby" as NodeId, address: "standby" };
const PLAN = { leases: [LEASE], tasks: [], managers: [] };

test.each([
  ["an unchanged plan does not wait for a slow write", PLAN, 4_000, ["lease"]],
  ["an unchanged plan waits for a write that has outlasted a lease", PLAN, 8_000, undefined],
  ["another plan waits for its write", { ...PLAN, managers: ["new"] }, 4_000, undefined],
])("%s", async (_name, plan, hangsMs, expected) => {
  const clock = new ManualClock();
  let write = Promise.resolve();
  const renewer = await LeaseRenewer.open({
    kernel: {
      uptimeMs: () => clock.nowMs(),
      readTickets: () => Promise.resolve(new Map()),
      write: () => write,
    },
    ask: (_grantor, { leaseIds }) => Promise.resolve({ grantedIds: leaseIds, revoked: [] }),
    clock,
    logger: silentLogger,
  });
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  await renewer.apply(PLAN);
  void renewer.run(stop.signal);
  await clock.advance(2_000);
  write = new Promise(() => undefined);
  await clock.advance(hangsMs);
  let granted: readonly string[] | undefined;
  void renewer.apply(plan).then((answer) => (granted = answer));
  await clock.advance(0);
  expect(granted).toEqual(expected);
});

test("the surrender of many leases does not delay the renewal of another", async () => {
  const clock = new ManualClock();
  const leases = Array.from({ length: 100 }, (_, index) => ({ ...LEASE, id: `lease-${index}` }));
  const revoked = leases.slice(1).map(({ id }) => ({ leaseId: id, revokedBy: "recovery" }));
  const requests: RenewRequest[] = [];
  const renewer = await LeaseRenewer.open({
    kernel: {
      uptimeMs: () => clock.nowMs(),
      readTickets: () => Promise.resolve(new Map()),
      write: () => Promise.resolve(),
    },
    ask: (_grantor, request) =>
      Promise.resolve(
        requests.push(request) === 1
          ? { grantedIds: request.leaseIds, revoked: [] }
          : { grantedIds: ["lease-0"], revoked },
      ),
    clock,
    logger: silentLogger,
  });
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  await renewer.apply({ ...PLAN, leases });
  void renewer.run(stop.signal);
  await clock.advance(1_500);
  expect(requests.map(({ surrendered }) => surrendered)).toEqual([[], [], revoked]);
});
