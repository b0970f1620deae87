import { expect, test } from "vitest";

import type { Finding, JudgedLoss, LostTask } from "../../../shared/docker-api/drill.js";
import { failsDrill, findingText, verdictsOf, verdictText } from "../../../shared/model/verdict.js";
import type { DrillRecord, DrillUrl } from "./drill-results.js";
import { judgeRun } from "./judge-run.js";

const URL = { url: "https://shop.test", stack: "shop" };
const SECONDS = Array.from({ length: 40 }, (_, second) => second - 2);

/** The functions get the seconds since the beginning of an isolation of 30 s. */
interface Run {
  readonly urls?: readonly DrillUrl[];
  readonly fails?: (second: number) => boolean;
  readonly ready?: (second: number) => number;
  readonly primary?: (second: number) => string | undefined;
  readonly minimum?: number;
  readonly outcome?: LostTask["Outcome"];
  readonly predicted?: Pick<Finding, "After" | "Cause" | "LostWrites" | "Verdict">;
  readonly record?: Partial<DrillRecord>;
}

function judge({
  fails,
  minimum,
  outcome = "moves",
  predicted,
  primary,
  ready,
  record,
  urls = [URL],
}: Run) {
  const findings = predicted
    ? [{ Subject: "db", Stacks: ["shop"], Reason: "", Remedy: "-", ...predicted }]
    : [];
  const loss = {
    ...verdictsOf(findings, ["shop"]),
    Services: [{ ID: "1", Name: "db", Stack: "shop", MinAvailable: minimum }],
    Tasks: [{ Name: "db.1", From: "a1", Outcome: outcome }],
  } as JudgedLoss;
  const requests = urls
    .filter(({ skipReason }) => skipReason === undefined)
    .flatMap(({ url: target }) =>
      SECONDS.map((s) => ({
        target,
        host: "",
        sentAtMs: s * 1000,
        endedAtMs: s * 1000 + 900,
        isAnswered: !fails?.(s),
      })),
    );
  const states = SECONDS.map((s) => ({
    atMs: s * 1000,
    ready: ready?.(s) ?? 2,
    primary: primary?.(s),
  }));
  const calls = { kind: "reads", atMs: [] } as const;
  return judgeRun({
    run: { system: "", fromMs: 0, untilMs: 0, incidents: [], samples: [], calls, requests },
    isolation: { kind: "isolation", host: "a1", wasLeader: false, atMs: 0, untilMs: 30_000 },
    isInterrupted: false,
    urls,
    loss,
    jobIds: new Set(),
    states: new Map([["1", states]]),
    replacements: new Map(outcome === "moves" ? [["db.1", { host: "a2", atMs: 6_000 }]] : []),
    downAtMs: 3_000,
    returnedAtMs: 32_000,
    ...record,
  });
}

const DROPPED = {
  url: "https://api.test",
  stack: "shop",
  skipReason: "it failed before the drill",
};
const MEMBER = { outcome: "stays", minimum: 2 } as const;
const RECOVERY = { Verdict: "returns", Cause: "recovery", After: 9e10, LostWrites: 6e10 } as const;
const electing = (next?: string) => (s: number) => (s < 0 ? "db.1" : s < 7 ? undefined : next);

test.each<[string, Run, string, boolean]>([
  ["all 40 requests were answered", {}, "survives", false],
  ["no URL of it was probed", { urls: [] }, "unchecked", false],
  ["it failed before the drill", { urls: [DROPPED] }, "unchecked", false],
  ["api.test is unchecked", { urls: [URL, DROPPED] }, "unchecked", false],
  ["stack shop is unchecked", { urls: [{ ...URL, stack: "blog" }] }, "unchecked", false],
  [
    "21 of 40 requests failed",
    { fails: (s) => (s >= 0 && s < 20) || s === 33 },
    "returns after about 20 s",
    false,
  ],
  [
    "1 of 40",
    { urls: [URL, DROPPED], fails: (s) => s === 1 },
    "returns after about 1 s, and is partly unchecked",
    false,
  ],
  ["it still failed at the end", { fails: (s) => s % 3 === 0 }, "stays down", true],
  ["26 of 40 requests", { fails: (s) => s >= 0 && s < 26 }, "returns after about 26 s", false],
  ["no ready task until then", { ready: (s) => Number(s >= 6) }, "returns after about 6 s", false],
  ["db.1 did not run on another", { outcome: "stays", ready: () => 0 }, "stays down", true],
  ["but db.1 did not run", { record: { replacements: new Map() } }, "unchecked", true],
  ["and needs 2", MEMBER, "survives", false],
  ["db stays down", { ...MEMBER, ready: (s) => (s < 9 ? 2 : 1) }, "stays down", true],
  [
    "db.2 became the primary after 7 s",
    { ...MEMBER, primary: electing("db.2") },
    "survives",
    false,
  ],
  ["no task took the role", { ...MEMBER, primary: electing() }, "stays down", true],
  [
    "by the prediction",
    { outcome: "stays", predicted: { Verdict: "unchecked", Cause: "no-minimum" } },
    "unchecked",
    false,
  ],
  [
    "db returns",
    { outcome: "recovers", ready: () => 0, predicted: RECOVERY },
    "returns after about 90 s and loses 60 s of writes",
    true,
  ],
  ["did not mark it as down", { record: { downAtMs: undefined } }, "unchecked", true],
  ["it was interrupted", { record: { isInterrupted: true } }, "unchecked", false],
])("a live drill finds: %s", (text, run, verdict, fails) => {
  const { Findings, Stacks, ...overall } = judge(run);
  expect(Findings.map(findingText).join()).toContain(text);
  expect([overall, ...Stacks].map(verdictText)).toEqual([verdict, verdict]);
  expect(Findings.some(failsDrill)).toBe(fails);
  expect(Findings.filter(({ Remedy, Verdict }) => Verdict !== "survives" && !Remedy)).toEqual([]);
});
