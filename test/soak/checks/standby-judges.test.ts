// The checks of the application with a standby: each must pass a sound record, and find a breach.
import { describe, expect, test } from "vitest";

import { Evidence, type HostFault, type Placement } from "../evidence.js";
import { FAILOVER_MS, LOSS_MS, MAX_AGE_MS, RECOVERY_MS, STANDBY_MS, SWITCH_MS } from "../limits.js";
import { NOTES_VOLUMES } from "../site/stacks.js";
import { timesForTakeover } from "./notes-outages.js";
import { timesWithoutStandby, unexcusedRestarts } from "./standby.js";
import { lossesIn } from "./stored-data.js";
import { flawsOf } from "./takeovers.js";
import { unexcusedOutages } from "./visitors.js";
import { mixedMoments } from "./whole-moments.js";

const FAULT_MS = 2 * STANDBY_MS + MAX_AGE_MS;
const TAKEOVER_AT_MS = FAULT_MS + 8_000;
const FAULT_END_MS = FAULT_MS + 4 * STANDBY_MS;
const END_MS = FAULT_END_MS + STANDBY_MS;

const between = (fromMs: number, untilMs: number) => (atMs: number) =>
  atMs >= fromMs && atMs < untilMs;

/** The notes are on host1, and their standby on host2. Task `a` is replaced by `b` when the outage ends. */
function withNotes(outageMs: number, fromMs = FAULT_MS, seen: Partial<Placement> = {}) {
  const evidence = new Evidence();
  evidence.requests.notes = Array.from({ length: Math.ceil(END_MS / 200) }, (_, index) => {
    const sentAtMs = index * 200;
    const fails = between(fromMs, fromMs + outageMs)(sentAtMs);
    const answer = fails ? "" : JSON.stringify({ writer: sentAtMs < fromMs ? "a" : "b" });
    const outcome = fails ? "502" : "201";
    return { item: `item-${sentAtMs}`, sentAtMs, endedAtMs: sentAtMs + 10, outcome, answer };
  });
  const placement = { host: "host1", copyId: "1", standbyHost: "host2", state: "current" } as const;
  evidence.placements.push({ ...placement, fromMs: 0, untilMs: Infinity, ...seen });
  return evidence;
}

function addFault(evidence: Evidence, changes: Partial<HostFault> = {}) {
  const span = { fromMs: FAULT_MS, untilMs: FAULT_END_MS, recoveredMs: FAULT_END_MS };
  const fault: HostFault = {
    hosts: ["host1"],
    tasks: "lost",
    stopsSkepd: false,
    downMs: undefined,
    endingMs: FAULT_END_MS,
    ...span,
    ...changes,
  };
  evidence.hostFaults.push(fault);
  const cause = fault.hosts.length > 1 && fault.tasks === "go on" ? "managers" : "fault";
  for (const host of fault.hosts) evidence.absences.push({ ...fault, cause, host });
  return evidence;
}

function addTakeover(evidence: Evidence, isLost: (atMs: number) => boolean) {
  const takeover = { atMs: TAKEOVER_AT_MS, from: "host1", to: "host2" };
  evidence.takeovers.push(takeover);
  const items = evidence.requests.notes
    .filter(({ sentAtMs }) => !isLost(sentAtMs))
    .map(({ item }) => item);
  const reading = { traffic: "notes", items, fromMs: END_MS, untilMs: END_MS } as const;
  evidence.readings.push(reading);
  return { takeover, losses: () => lossesIn(reading, evidence) };
}

describe("a takeover", () => {
  const lostSince = (beforeMs: number) => between(FAULT_MS - beforeMs, FAULT_MS);
  const lostHost = (fault: Partial<HostFault> = {}) => addFault(withNotes(9_000), fault);

  test("may lose the last seconds before the fault, and no more", () => {
    expect(addTakeover(lostHost(), lostSince(LOSS_MS)).losses()).toEqual([]);
    expect(addTakeover(lostHost(), lostSince(LOSS_MS + 400)).losses()).toHaveLength(1);
  });

  test("may lose what a task has stored while only its daemon was away", () => {
    const evidence = addFault(withNotes(6_000, FAULT_MS + 3_000), { tasks: "go on" });
    expect(addTakeover(evidence, between(FAULT_MS, FAULT_MS + 3_000)).losses()).toEqual([]);
  });

  test("must not lose what the standby has acknowledged, also if that was sent earlier", () => {
    const { losses } = addTakeover(addFault(withNotes(1_000)), (atMs) => atMs === FAULT_MS + 2_000);
    expect(losses()).toHaveLength(1);
  });

  test("loses nothing after a shutdown, or after planned work", () => {
    expect(addTakeover(lostHost({ tasks: "shut down" }), lostSince(200)).losses()).toHaveLength(1);
    expect(addTakeover(withNotes(9_000), lostSince(200)).losses()).toHaveLength(1);
  });

  test.each([
    ["host2", 3 * LOSS_MS, 0],
    ["host3", 3 * LOSS_MS, 1],
    ["host2", MAX_AGE_MS + STANDBY_MS, 1],
  ])("after an absence of %s, a loss of %i ms gives %i findings", (host, lossMs, findings) => {
    const evidence = lostHost();
    evidence.absences.push({ cause: "fault", host, fromMs: 0, untilMs: FAULT_MS - 1_000 });
    expect(addTakeover(evidence, lostSince(lossMs)).losses()).toHaveLength(findings);
  });

  const EARLY_MS = FAULT_MS + 2_000;
  const LATE_MS = FAULT_MS + 6_000;
  test.each<[when: string, fault: Partial<HostFault>, expectedMs: number[]]>([
    ["its node is down", { tasks: "go on", downMs: LATE_MS, endingMs: EARLY_MS }, [LATE_MS]],
    ["the fault ends, if its node was never seen down", { tasks: "go on" }, [FAULT_END_MS]],
    [
      "its node is down, and not again when its engine starts later",
      { tasks: "restart", downMs: EARLY_MS, endingMs: LATE_MS },
      [EARLY_MS],
    ],
    [
      "its node is down, and also when its engine starts earlier",
      { tasks: "restart", downMs: LATE_MS, endingMs: EARLY_MS },
      [LATE_MS, EARLY_MS],
    ],
    [
      "the fault ends, and also when its engine starts, if its node was never seen down",
      { tasks: "restart", endingMs: EARLY_MS },
      [FAULT_END_MS, EARLY_MS],
    ],
  ])("of a task that outlasts its daemon is timed from when %s", (_when, fault, expectedMs) => {
    const evidence = lostHost(fault);
    addTakeover(evidence, () => false);
    const times = timesForTakeover(evidence.hostFaults[0]!, evidence);
    expect(times.map(({ fromMs }) => fromMs)).toEqual(expectedMs);
  });

  test("needs an absence of the primary", () => {
    const evidence = lostHost({ hosts: ["host3"] });
    const { takeover } = addTakeover(evidence, () => false);
    expect(flawsOf(takeover, evidence)).toEqual([expect.stringContaining("had no cause")]);
  });

  test("keeps what it has lost in a copy of each volume, which a problem names", () => {
    const evidence = lostHost();
    const { takeover } = addTakeover(evidence, lostSince(400));
    const items = [`item-${FAULT_MS - 400}`, `item-${FAULT_MS - 200}`];
    for (const volume of NOTES_VOLUMES) {
      expect(flawsOf(takeover, evidence)).toEqual([
        expect.stringContaining("2 notes that no kept"),
      ]);
      evidence.keptCopies.push({ id: "abcdefghijkl", volume, items });
    }
    expect(flawsOf(takeover, evidence)).toEqual([expect.stringContaining("no problem has named")]);
    evidence.problems.add("standby.unsent notes_data.kept-abcdefgh: Host host1 has returned");
    expect(flawsOf(takeover, evidence)).toEqual([]);
  });
});

describe("visitors of the notes", () => {
  const isExcused = (evidence: Evidence) => unexcusedOutages(evidence, "notes").length === 0;
  const LONG_MS = 3 * STANDBY_MS;

  test("are served soon after the loss of their host", () => {
    expect(isExcused(addFault(withNotes(STANDBY_MS - 400)))).toBe(true);
    expect(isExcused(addFault(withNotes(STANDBY_MS + 400)))).toBe(false);
  });

  test("are served too late also if a router holds their requests until then", () => {
    const evidence = addFault(withNotes(STANDBY_MS + 400));
    evidence.requests.notes = evidence.requests.notes.filter(({ outcome }) => outcome === "201");
    expect(unexcusedOutages(evidence, "notes")).toEqual([
      expect.stringContaining("after the goal"),
    ]);
  });

  test("are served soon after a shutdown has stopped their task, however late that is", () => {
    const shutDown = (outageMs: number) =>
      addFault(withNotes(outageMs, FAULT_MS + 2 * STANDBY_MS), { tasks: "shut down" });
    expect(isExcused(shutDown(STANDBY_MS - 400))).toBe(true);
    expect(isExcused(shutDown(STANDBY_MS + 400))).toBe(false);
  });

  test("may be refused for a shutdown, although its successor is replaced before the boot", () => {
    const evidence = withNotes(STANDBY_MS - 400, FAULT_MS, { untilMs: FAULT_MS + STANDBY_MS });
    evidence.requests.notes = evidence.requests.notes.map((note) =>
      note.sentAtMs < FAULT_MS + 2 * STANDBY_MS ? note : { ...note, answer: '{"writer":"c"}' },
    );
    expect(isExcused(addFault(evidence, { tasks: "shut down" }))).toBe(true);
  });

  test("wait for a host that had no current standby, or while planned work has another host", () => {
    expect(isExcused(addFault(withNotes(LONG_MS, FAULT_MS, { state: "copying" })))).toBe(true);
    const evidence = addFault(withNotes(LONG_MS));
    evidence.absences.push({ cause: "operator", host: "host2", fromMs: 0, untilMs: FAULT_MS });
    expect(isExcused(evidence)).toBe(true);
  });

  test("are not refused while only a daemon is away, until its node is down", () => {
    const downMs = FAULT_MS + 2_000;
    expect(isExcused(addFault(withNotes(200), { tasks: "go on" }))).toBe(false);
    expect(isExcused(addFault(withNotes(200), { tasks: "go on", downMs }))).toBe(false);
    const takenOver = withNotes(STANDBY_MS - 400, downMs);
    expect(isExcused(addFault(takenOver, { tasks: "go on", downMs }))).toBe(true);
  });

  test("are served soon after their engine has begun to start, which ends their task", () => {
    const endingMs = FAULT_MS + 3_000;
    const restart = { tasks: "restart", endingMs, untilMs: endingMs + 9_000 } as const;
    expect(isExcused(addFault(withNotes(STANDBY_MS - 400, endingMs), restart))).toBe(true);
    expect(isExcused(addFault(withNotes(STANDBY_MS + 400, endingMs), restart))).toBe(false);
  });

  test.each([
    [["host2"], false],
    [["host1", "host3"], false],
    [["host2", "host3"], true],
  ])("without the daemons of %j, an outage is excused: %s", (hosts, expected) => {
    expect(isExcused(addFault(withNotes(LONG_MS), { hosts, tasks: "go on" }))).toBe(expected);
  });

  test.each([
    ["skepd", FAULT_MS, true],
    ["skepd", FAULT_MS / 2, false],
    ["the engine", FAULT_MS, false],
  ])("without %s, a router may miss a task that began at %i: %s", (daemon, atMs, expected) => {
    const evidence = withNotes(0, atMs);
    const stopsSkepd = daemon === "skepd";
    addFault(evidence, { tasks: "go on", stopsSkepd, downMs: FAULT_MS });
    const request = { item: "late", sentAtMs: FAULT_END_MS, endedAtMs: FAULT_END_MS };
    evidence.requests.notes = [...evidence.requests.notes, { ...request, outcome: "502" }];
    expect(isExcused(evidence)).toBe(expected);
  });

  test("wait only seconds for a planned switch, unless a fault hits it", () => {
    const switching = (outageMs: number) => {
      const evidence = withNotes(outageMs);
      evidence.switches.push({ fromMs: FAULT_MS, untilMs: FAULT_END_MS });
      return evidence;
    };
    expect(isExcused(switching(SWITCH_MS - 400))).toBe(true);
    expect(isExcused(switching(SWITCH_MS + 400))).toBe(false);
    expect(isExcused(addFault(switching(LONG_MS), { hosts: ["host3"] }))).toBe(true);
  });

  test("keep their task when the standby is lost", () => {
    const lostHost = (host: string) => {
      const evidence = addFault(withNotes(1_000), { hosts: [host] });
      evidence.excuse(["notes"], "some", { fromMs: FAULT_MS, untilMs: FAULT_MS + FAILOVER_MS });
      return evidence;
    };
    expect(unexcusedRestarts(lostHost("host1"))).toEqual([]);
    expect(unexcusedRestarts(lostHost("host2"))).toHaveLength(1);
  });
});

test("the standby is current soon after all hosts are back", () => {
  const evidence = addFault(withNotes(0, FAULT_MS, { untilMs: FAULT_MS }));
  expect(timesWithoutStandby(evidence, FAULT_END_MS + RECOVERY_MS)).toEqual([]);
  expect(timesWithoutStandby(evidence, FAULT_END_MS + RECOVERY_MS + 1)).toHaveLength(1);
});

test.each([
  ["the same notes", [0, 200], [0, 200], 0],
  ["a last draft alone", [0, 200], [0], 0],
  ["a draft alone, before the notes of the next task", [0, 200, 400], [0, 400], 0],
  ["a note without its draft", [0], [0, 200], 1],
  ["drafts of a later moment", [0, 200], [], 1],
])("volumes with %s", (_name, drafts, items, findings) => {
  const named = (times: number[]) => times.map((atMs) => `item-${atMs}`);
  const span = { fromMs: END_MS, untilMs: END_MS };
  const reading = {
    traffic: "notes",
    drafts: named(drafts),
    items: named(items),
    ...span,
  } as const;
  expect(mixedMoments(reading, withNotes(0, 400).requests.notes)).toHaveLength(findings);
});
