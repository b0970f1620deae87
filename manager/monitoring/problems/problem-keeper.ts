/**
 * The leader's loop that runs the rules and stores the problems. Every manager derives the events and
 * notifications from these records, so an election repeats none of them.
 */
import { abortable, childController } from "../../../shared/async/signals.js";
import { SECOND_MS } from "../../../shared/core/time.js";
import { LAST_LINES_COUNT, maskedLines } from "../../../shared/last-lines.js";
import type { TaskId } from "../../../shared/model/ids.js";
import type { LogReader } from "../../dispatcher/node-access/logs/log-reader.js";
import type { Loop, LoopContext } from "../../leader/loops/loop.js";
import { isReadableByManagers, RECORDS_FORMAT } from "../../store/core/manager-formats.js";
import { findRecord, listRecords } from "../../store/records/core/read-records.js";
import { createRecord, removeRecord, updateRecord } from "../../store/records/write-records.js";
import type { Transaction } from "../../store/store-access.js";
import { Damping } from "./core/damping.js";
import { findProblems } from "./core/find-problems.js";
import type { ProblemFeature } from "./core/finding.js";
import { groupFindings } from "./core/group-findings.js";
import { openByKey, planProblems, type ProblemChange } from "./core/plan-problems.js";
import { type ManagerStatuses, ruleInput } from "./rule-input.js";

const PERIOD_MS = 5 * SECOND_MS;
/** A host that does not answer must not delay a notification for longer. */
const LAST_LINES_TIMEOUT_MS = 3 * SECOND_MS;

export interface ProblemKeeperOptions extends LoopContext {
  readonly features: readonly ProblemFeature[];
  readonly manager: ManagerStatuses & { readonly logs: Pick<LogReader, "lastLines"> };
}

export function problemKeeper(options: ProblemKeeperOptions): Loop {
  const { clock, features, manager, store } = options;
  let damping: Damping | undefined;
  const plan = (): ProblemChange[] => {
    const input = ruleInput(store.committed, manager, clock.wallMs());
    const records = listRecords(input.view, "problem");
    const open = openByKey(records);
    const groups = groupFindings(findProblems(input, features), open);
    damping ??= new Damping([...open.values()], clock.nowMs());
    damping.observe(groups.values(), new Set(open.keys()), clock.nowMs());
    const silences = listRecords(input.view, "silence");
    return planProblems({ records, silences, groups, damping, nowMs: input.nowMs });
  };
  return {
    name: "problem keeper",
    periodMs: PERIOD_MS,
    async pass({ signal }) {
      if (!isReadableByManagers(store.committed, RECORDS_FORMAT)) return;
      const planned = plan();
      if (planned.length === 0) return;
      const changes = await Promise.all(
        planned.map((change) => withLastLines(options, change, signal)),
      );
      signal.throwIfAborted();
      await store.update((tx) => changes.forEach((change) => write(tx, change)));
    },
  };
}

async function withLastLines(
  options: ProblemKeeperOptions,
  change: ProblemChange,
  signal: AbortSignal,
): Promise<ProblemChange> {
  if (change.kind !== "open" || change.failedTaskId === undefined) return change;
  const lines = await readLastLines(options, change.failedTaskId, signal);
  if (lines.length === 0) return change;
  const problem = { ...change.facts.problem, LastLines: lines };
  return { ...change, facts: { ...change.facts, problem } };
}

async function readLastLines(
  { clock, logger, manager, store }: ProblemKeeperOptions,
  taskId: TaskId,
  signal: AbortSignal,
): Promise<string[]> {
  const view = store.committed;
  const task = view.task(taskId);
  if (task === undefined) return [];
  const service = view.service(task.serviceId)?.frame.Name ?? "";
  const container = view.revision(task.serviceId, task.revision)?.template.ContainerSpec;
  using reading = childController(signal);
  const timer = clock.after(LAST_LINES_TIMEOUT_MS, () => reading.abort());
  try {
    const lines = await abortable(
      manager.logs.lastLines(taskId, LAST_LINES_COUNT, reading.signal),
      reading.signal,
    );
    return maskedLines({ service, container, state: view, log: lines.join("\n") });
  } catch (error) {
    signal.throwIfAborted();
    logger.info({ error, taskId }, "a problem opens without the last lines of its task");
    return [];
  } finally {
    timer.cancel();
  }
}

function write(tx: Transaction, change: ProblemChange): void {
  switch (change.kind) {
    case "open":
      createRecord(tx, { kind: "problem", key: change.facts.problem.ID, facts: change.facts });
      return;
    case "update":
      // A user may have silenced the problem since the plan. The next round then plans again.
      if (findRecord(tx.view, "problem", change.record.key)?.version === change.record.version)
        updateRecord(tx, change.record, change.facts);
      return;
    case "forget":
      // A user may have renewed a silence since the plan.
      if (findRecord(tx.view, change.record.kind, change.record.key)?.uid === change.record.uid)
        removeRecord(tx, change.record.kind, change.record.key);
  }
}
