/** Begins and ends the silence of an open problem, or of the warnings that open later. */
import type { AdvanceSilence, Problem } from "../../../shared/docker-api/problem.js";
import { InvalidArgumentError, NotFoundError } from "../../../shared/errors/cluster-error.js";
import { nodeHostname } from "../../../shared/model/node.js";
import { serviceName } from "../../../shared/model/service.js";
import type { StoredRecord } from "../../../shared/records/record.js";
import type { StoreView } from "../../store/core/view.js";
import { findRecord, listRecords } from "../../store/records/core/read-records.js";
import { createRecord, removeRecord, updateRecord } from "../../store/records/write-records.js";
import type { Transaction } from "../../store/store-access.js";
import { isOpen } from "./core/plan-problems.js";
import { withoutSilence } from "./core/read-problems.js";

type ProblemRecord = StoredRecord<"problem">;

interface WantedSilence {
  /** The name of the problem's subject, or else the beginning of its id. */
  readonly reference: string;
  /** 0 ends the silence. */
  readonly durationMs: number;
  readonly mayBeInAdvance: boolean;
}

/** @throws NotFoundError, InvalidArgumentError */
export function silence(tx: Transaction, wanted: WantedSilence): AdvanceSilence | Problem {
  const { durationMs, mayBeInAdvance, reference } = wanted;
  const until = durationMs === 0 ? undefined : new Date(tx.atMs + durationMs).toISOString();
  const open = listRecords(tx.view, "problem").filter(isOpen);
  const named = open.filter(({ facts }) => facts.problem.Subject.Name === reference);
  if (named.length > 0) return silenceOpen(tx, onlyMatch(named, reference), until);
  // A name such as `db` is also the beginning of some ids, so names come first.
  if (mayBeInAdvance && until !== undefined && isHostOrService(tx.view, reference)) {
    createRecord(tx, { kind: "silence", key: reference, facts: { until } });
    return { Name: reference, SilencedUntil: until };
  }
  if (mayBeInAdvance && until === undefined && findRecord(tx.view, "silence", reference)) {
    removeRecord(tx, "silence", reference);
    return { Name: reference };
  }
  const byId = open.filter(({ key }) => key.startsWith(reference));
  return silenceOpen(tx, onlyMatch(byId, reference), until);
}

function silenceOpen(tx: Transaction, record: ProblemRecord, until: string | undefined): Problem {
  const stored = record.facts.problem;
  const problem =
    until === undefined ? withoutSilence(stored) : { ...stored, SilencedUntil: until };
  updateRecord(tx, record, { problem });
  // The silence in advance would cover the return of the problem.
  if (until === undefined) removeRecord(tx, "silence", stored.Subject.Name);
  return problem;
}

function isHostOrService(view: StoreView, name: string): boolean {
  const isHost = view.nodes().some((node) => nodeHostname(node) === name);
  return isHost || view.services().some(({ frame }) => serviceName(frame) === name);
}

function onlyMatch(matches: readonly ProblemRecord[], reference: string): ProblemRecord {
  const [match, ...others] = matches;
  if (match === undefined || reference === "") throw new NotFoundError("open problem", reference);
  if (others.length === 0) return match;
  const choices = matches.map(({ facts, key }) => `${key} (${facts.problem.Kind})`).join(", ");
  throw new InvalidArgumentError(
    `${reference} matches several problems, so give one of their ids: ${choices}`,
  );
}
