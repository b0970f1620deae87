// When a stack does not return to an undone release, although the former version fails too and recovers.
import { afterEach, beforeEach, expect, test } from "vitest";

import type { CountedPeriod } from "../../manager/features/routes/traffic/core/counted-periods.js";
import { planRetry } from "../../manager/features/stacks/releases/watch/core/plan-retry.js";
import { runningOperations } from "../../manager/leader/operations/core/read-operations.js";
import { WATCH_KIND } from "../../manager/leader/operations/core/read-watches.js";
import { findRecord } from "../../manager/store/records/core/read-records.js";
import { releasesOf } from "../../manager/store/records/core/read-releases.js";
import { updateRecord } from "../../manager/store/records/write-records.js";
import { MINUTE_MS } from "../../shared/core/time.js";
import type { RetryState } from "../../shared/records/watch.js";
import { spreadErrors } from "../samples/traffic.js";
import { ReleasedProject } from "../setup/released-project.js";

const ADDRESS = "shop.test";
const PERIOD_MS = 5_000;
const ERRORS = { kind: "errors", address: ADDRESS, percentage: 100 } as const;

let shop: ReleasedProject;

beforeEach(async () => {
  shop = await ReleasedProject.start();
  await shop.deployed(file("web:1", "first"));
});
afterEach(() => shop[Symbol.asyncDispose]());

function file(web: string, schema: string): string {
  const services = {
    db: { image: "db", volumes: ["data:/data"] },
    idle: { image: "idle", deploy: { replicas: 0 } },
    migrate: { image: "once", command: [schema], deploy: { mode: "replicated-job" } },
    web: { image: web },
  };
  return JSON.stringify({ services, volumes: { data: {} } });
}

/** Plans a step of the undo's watch, two minutes after the undo. All requests fail while `isDown`. */
function nextStep(state: Partial<RetryState>, isDown: (atMs: number) => boolean): string {
  const facts = runningOperations(shop.state, WATCH_KIND).find(({ retry }) => retry)!;
  const atMs = Date.parse(facts.operation.StartedAt) + 2 * MINUTE_MS;
  const periods: CountedPeriod[] = [];
  for (let fromMs = atMs - 5 * MINUTE_MS; fromMs < atMs; fromMs += PERIOD_MS) {
    const errors = isDown(fromMs + PERIOD_MS) ? 100 : 0;
    const counts = { requests: 100, errors, errorsByClient: spreadErrors(errors, 4) };
    periods.push({ fromMs, toMs: fromMs + PERIOD_MS, routes: new Map([[ADDRESS, counts]]) });
  }
  const time = { atMs, nowMs: atMs, leadsForMs: Infinity };
  const input = { ...time, view: shop.state, results: new Map(), periods, seconds: [] };
  const step = planRetry(input, { ...facts, retry: { ...facts.retry!, ...state } });
  if (step.kind !== "change") return step.kind;
  return step.write === "end" ? (step.ending.message ?? "") : step.write;
}

test.each([
  ["without a migration", "first", 1, "fails-too"],
  ["long after a migration", "second", 2, "fails-too"],
  ["since a migration", "second", 1, "its migration may have broken"],
])("both versions fail %s", async (_, schema, failsFrom, result) => {
  await shop.deploy(file("crash-later", schema), "--watch");
  const sinceMs = Date.parse(releasesOf(shop.state, "myshop")[failsFrom]!.StartedAt);
  expect(nextStep({ symptoms: [ERRORS] }, (atMs) => atMs > sinceMs)).toContain(result);
});

test("the restore of a backup is no recovery by itself", async () => {
  await shop.deploy(file("crash-later", "first"), "--watch");
  const afterRecovery = () => nextStep({ symptoms: [ERRORS], failsToo: true }, () => false);
  expect(afterRecovery()).toBe("retry");
  await shop.swarm.api.store.update((tx) => {
    const request = { id: "r", operation: "restore", by: "user", startedAtMs: tx.atMs } as const;
    const history = [{ ...request, endedAtMs: tx.atMs, result: "completed", message: "" } as const];
    const volume = findRecord(tx.view, "volume", "myshop_data")!;
    updateRecord<"volume">(tx, volume, { backups: { ...volume.facts.backups, history } });
  });
  expect(afterRecovery()).toContain("its data was restored");
});

test("a service without tasks has not recovered", async () => {
  await shop.deploy(file("crash-later", "first"), "--watch");
  const symptoms = [{ kind: "crashes", service: "myshop_idle" } as const];
  expect(nextStep({ symptoms, failsToo: true }, () => false)).toBe("wait");
});
