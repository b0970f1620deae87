/** The verdicts of a live drill, from its measurements and their gaps. */
import type { Finding, Loss, Verdicts } from "../../../shared/docker-api/drill.js";
import { docsCommand } from "../../../shared/model/docs-command.js";
import {
  type Observation,
  returnsAfter,
  roughDuration,
  someOf,
  staysDown,
  unchecked,
  verdictsOf,
} from "../../../shared/model/verdict.js";
import {
  type DrillRecord,
  type DrillUrl,
  replacedInMs,
  type ServiceState,
} from "./drill-results.js";

/**
 * This many last requests must succeed. One answer could be luck if only some requests reach the
 * isolated host.
 */
const LAST_REQUESTS = 5;
/** A slow site gets few requests, so those that ended this long before the very last no longer count. */
const LAST_REQUESTS_MS = 4_000;
/** Running tasks and answered requests do not disprove these predictions. */
const UNMEASURED: readonly Finding["Cause"][] = [
  "bind-mount",
  "no-minimum",
  "not-ready",
  "not-tried",
  "recovery",
  "share",
  "standby",
];

type LostService = Loss["Services"][number];

export function judgeRun(record: DrillRecord): Verdicts {
  const { isInterrupted, loss, urls } = record;
  const stacks = loss.Stacks.map(({ Name }) => Name);
  if (isInterrupted) {
    const early = unchecked("not-tried", "it was interrupted", "run it again");
    return verdictsOf([{ Subject: "the drill", Stacks: stacks, ...early }], stacks);
  }
  const findings = [
    ...judgeNode(record, stacks),
    ...urls.map((url) => ({
      Subject: url.url,
      Stacks: stacksOf(record, url),
      ...judgeUrl(record, url),
    })),
    ...unprobed(record, stacks),
    ...judgeServices(record),
    ...loss.Findings.filter(
      ({ Cause, Verdict }) =>
        UNMEASURED.includes(Cause) || (Cause === "volume" && Verdict !== "stays-down"),
    ).map((finding) => ({ ...finding, Reason: `by the prediction, ${finding.Reason}` })),
  ];
  return verdictsOf(findings, stacks);
}

function judgeServices(record: DrillRecord): Finding[] {
  const findings: Finding[] = [];
  for (const service of record.loss.Services) {
    const seen = judgeService(record, service);
    if (seen === undefined) continue;
    const stacks = service.Stack === undefined ? [] : [service.Stack];
    findings.push({ Subject: service.Name, Stacks: stacks, ...seen });
  }
  return findings;
}

function judgeNode(
  { downAtMs, isolation, returnedAtMs }: DrillRecord,
  stacks: string[],
): Finding[] {
  const host = isolation.host;
  const findings: Finding[] = [];
  if (downAtMs === undefined) {
    const reason = "the managers did not mark it as down";
    findings.push({
      Subject: host,
      Stacks: stacks,
      ...unchecked("node", reason, "use a longer --duration"),
    });
  }
  if (returnedAtMs === undefined) {
    const remedy = "see `skep node ls`, and the log of its skepd";
    findings.push({
      Subject: host,
      Stacks: [],
      ...staysDown("node", "it is not ready again", remedy),
    });
  }
  return findings;
}

function judgeUrl({ isolation, run }: DrillRecord, { skipReason, url }: DrillUrl): Observation {
  const all = run.requests
    .filter(({ target }) => target === url)
    .sort((a, b) => a.sentAtMs - b.sentAtMs);
  const during = all.filter(
    ({ endedAtMs }) => endedAtMs >= isolation.atMs && endedAtMs < isolation.untilMs,
  );
  if (during.length === 0) {
    const reason = `it was not probed, because ${skipReason ?? "there are too many URLs"}`;
    return unchecked("requests", reason, "name a URL that answers on this machine with --url");
  }
  const failed = all.filter(({ isAnswered }) => !isAnswered);
  if (failed.length === 0)
    return {
      Verdict: "survives",
      Cause: "requests",
      Reason: `all ${all.length} requests were answered`,
    };
  const remedy = `apply the remedies of its services, and lead its name only to hosts that are up (${docsCommand("address")})`;
  const last = during.toSorted((a, b) => a.endedAtMs - b.endedAtMs).slice(-LAST_REQUESTS);
  const sinceMs = (last.at(-1)?.endedAtMs ?? 0) - LAST_REQUESTS_MS;
  if (last.some(({ endedAtMs, isAnswered }) => !isAnswered && endedAtMs > sinceMs))
    return staysDown("requests", "it still failed at the end of the isolation", remedy);
  // The host's return may cause failures of its own, which count as a second outage.
  const inIsolation = failed.filter(({ sentAtMs }) => sentAtMs < isolation.untilMs);
  const afterReturn = failed.filter(({ sentAtMs }) => sentAtMs >= isolation.untilMs);
  const outageMs = (requests: typeof failed): number =>
    (requests.at(-1)?.endedAtMs ?? 0) - (requests[0]?.sentAtMs ?? 0);
  return {
    ...returnsAfter(Math.max(outageMs(inIsolation), outageMs(afterReturn))),
    Cause: "requests",
    Reason: `${failed.length} of ${all.length} requests failed`,
    Remedy: remedy,
  };
}

/** A URL that is no route may belong to any stack that has lost a task. */
function stacksOf(record: DrillRecord, { stack }: DrillUrl): string[] {
  return stack === undefined ? affectedStacks(record) : [stack];
}

function affectedStacks({ loss }: DrillRecord): string[] {
  return [
    ...new Set(loss.Services.map(({ Stack }) => Stack).filter((stack) => stack !== undefined)),
  ];
}

function unprobed(record: DrillRecord, stacks: string[]): Finding[] {
  const { loss, urls } = record;
  const finding = unchecked("requests", "no URL of it was probed", "name one with --url");
  if (urls.length === 0) return [{ Subject: "the cluster", Stacks: stacks, ...finding }];
  const probed = new Set(urls.flatMap((url) => stacksOf(record, url)));
  return [...new Set([...affectedStacks(record), ...loss.Findings.flatMap(({ Stacks }) => Stacks)])]
    .filter((stack) => !probed.has(stack))
    .map((stack) => ({
      Subject: stack ? `stack ${stack}` : "what is in no stack",
      Stacks: [stack],
      ...finding,
    }));
}

function judgeService(
  record: DrillRecord,
  { ID, MinAvailable, Name }: LostService,
): Observation | undefined {
  const { isolation, loss, states } = record;
  const tasks = loss.Tasks.filter((task) => task.Name.startsWith(`${Name}.`));
  // A drill ends before any recovery begins.
  if (MinAvailable === undefined && tasks.some(({ Outcome }) => Outcome === "recovers"))
    return undefined;
  const explain = `see \`skep service ps ${Name}\` and \`skep logs ${Name}\``;
  const predicted = loss.Findings.find(({ Subject }) => Subject === Name);
  const remedy = (predicted?.Cause === "dependency" ? undefined : predicted?.Remedy) ?? explain;
  const all = states.get(ID) ?? [];
  const during = all.filter(({ atMs }) => atMs >= isolation.atMs && atMs < isolation.untilMs);
  const last = during.at(-1);
  const needed = MinAvailable ?? 1;
  if (last === undefined)
    return unchecked("node", "no manager has reported its tasks", "use a longer --duration");
  const count = `it had ${last.ready} ready at the end of the isolation`;
  const missing = tasks.filter(
    (task) => task.Outcome !== "ends" && replacedInMs(record, task) === Infinity,
  );
  const absence = `${someOf(missing.map((task) => task.Name))} did not run on another node`;
  if (record.jobIds.has(ID))
    return missing.length === 0 ? undefined : staysDown("not-replaced", absence, remedy);
  if (last.ready < needed)
    return staysDown(
      "minimum",
      missing.length > 0 ? absence : `${count}, and needs ${needed}`,
      remedy,
    );
  const former = all[0]?.primary;
  if (former !== undefined && last.primary === undefined)
    return staysDown("primary", `no task took the role of the primary ${former}`, explain);
  const afterMs = (isAway: (state: ServiceState) => boolean): number =>
    (during[during.findLastIndex(isAway) + 1] ?? last).atMs - isolation.atMs;
  if (missing.some(({ Outcome }) => (MinAvailable ? Outcome === "moves" : Outcome !== "stays")))
    return unchecked("not-replaced", `${count}, but ${absence}`, remedy);
  if (during.some(({ ready }) => ready < needed)) {
    const reason = `it had ${needed === 1 ? "no ready task" : `fewer than ${needed} ready tasks`} until then`;
    return {
      ...returnsAfter(afterMs(({ ready }) => ready < needed)),
      Cause: "restart",
      Reason: reason,
      Remedy: remedy,
    };
  }
  if (last.primary !== undefined && last.primary !== former) {
    const time = roughDuration(afterMs(({ primary }) => primary !== last.primary));
    return {
      Verdict: "survives",
      Cause: "primary",
      Reason: `${last.primary} became the primary after ${time}`,
    };
  }
  if (MinAvailable === undefined) return undefined;
  return { Verdict: "survives", Cause: "minimum", Reason: `${count}, and needs ${needed}` };
}
