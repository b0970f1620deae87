import { expect, onTestFinished, test } from "vitest";

import type { NodeId } from "../../../../shared/model/ids.js";
import type { RenewRequest, RenewResponse } from "../../../../shared/model/standby/renewal.js";
import { silentLogger } from "../../../../shared/ports/logger.js";
import { ManualClock } from "../../../../shared/ports/manual-clock.js";
import type { RenewalPlan } from "../core/gates.js";
import { type GateKernel, LeaseRenewer } from "./lease-renewer.js";

const LEASE = { id: "lease", standbyId: "standby" as NodeId, address: "standby" };
const PLAN = { leases: [LEASE], tasks: [], managers: [] };

interface Setting {
  readonly plan?: RenewalPlan;
  readonly kernel?: Partial<GateKernel>;
  /** The standby's answer to its request with this number, counted from 1. It grants all by default. */
  readonly answer?: (count: number) => Promise<RenewResponse> | undefined;
}

async function startRenewer({ answer, kernel, plan = PLAN }: Setting) {
  const clock = new ManualClock();
  const requests: RenewRequest[] = [];
  const renewer = await LeaseRenewer.open({
    kernel: {
      uptimeMs: () => clock.nowMs(),
      readTickets: () => Promise.resolve(new Map()),
      write: () => Promise.resolve(),
      ...kernel,
    },
    ask: (_grantor, request) => {
      requests.push(request);
      const grant = { grantedIds: request.leaseIds, revoked: [] };
      return answer?.(requests.length) ?? Promise.resolve(grant);
    },
    clock,
    logger: silentLogger,
  });
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  await renewer.apply(plan);
  void renewer.run(stop.signal);
  return { clock, renewer, requests };
}

test.each([
  ["an unchanged plan does not wait for a slow write", PLAN, 4_000, ["lease"]],
  ["an unchanged plan waits for a write that has outlasted a lease", PLAN, 8_000, undefined],
  ["another plan waits for its write", { ...PLAN, managers: ["new"] }, 4_000, undefined],
])("%s", async (_name, plan, hangsMs, expected) => {
  let write = Promise.resolve();
  const { clock, renewer } = await startRenewer({ kernel: { write: () => write } });
  await clock.advance(2_000);
  write = new Promise(() => undefined);
  await clock.advance(hangsMs);
  let granted: readonly string[] | undefined;
  void renewer.apply(plan).then((answer) => (granted = answer));
  await clock.advance(0);
  expect(granted).toEqual(expected);
});

test("the surrender of many leases does not delay the renewal of another", async () => {
  const leases = Array.from({ length: 100 }, (_, index) => ({ ...LEASE, id: `lease-${index}` }));
  const revoked = leases.slice(1).map(({ id }) => ({ leaseId: id, revokedBy: "recovery" }));
  const { clock, requests } = await startRenewer({
    plan: { ...PLAN, leases },
    answer: (count) =>
      count === 1 ? undefined : Promise.resolve({ grantedIds: ["lease-0"], revoked }),
  });
  await clock.advance(1_500);
  expect(requests.map(({ surrendered }) => surrendered)).toEqual([[], [], revoked]);
});

test("a revocation that arrives during a round's write is surrendered at once", async () => {
  const revoked = [{ leaseId: LEASE.id, revokedBy: "recovery" }];
  const lateAnswer = Promise.withResolvers<RenewResponse>();
  const slowWrite = Promise.withResolvers<undefined>();
  const silence = new Promise<never>(() => undefined);
  let write = Promise.resolve();
  const { clock, requests } = await startRenewer({
    kernel: { write: () => write },
    // The third request gets no answer, because an answer would begin the next round too.
    answer: (count) => [undefined, lateAnswer.promise, silence][count - 1],
  });
  await clock.advance(1_500);
  write = slowWrite.promise;
  await clock.advance(700);
  lateAnswer.resolve({ grantedIds: [], revoked });
  await clock.advance(0);
  slowWrite.resolve(undefined);
  await clock.advance(300);
  expect(requests.map(({ surrendered }) => surrendered)).toEqual([[], [], [], revoked]);
});

test("a new renewer never adds the ticket of a surrender that is ahead of the uptime", async () => {
  const surrenderTicket = 1;
  const added: number[] = [];
  const { clock } = await startRenewer({
    kernel: {
      readTickets: () => Promise.resolve(new Map([[LEASE.id, surrenderTicket]])),
      write: (_gates, ticket) => {
        if (ticket !== undefined) added.push(ticket);
        return Promise.resolve();
      },
    },
  });
  await clock.advance(500);
  expect(added).toEqual([surrenderTicket + 1]);
});
