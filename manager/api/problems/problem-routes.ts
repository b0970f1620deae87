/** `/skep/v1/problems`: an extension to Docker's API. Every manager answers the reads from its own copy of the state. */
import type { FastifyInstance } from "fastify";

import { DAY_NS, NS_PER_MS } from "../../../shared/core/time.js";
import { type Problem, SilenceRequest } from "../../../shared/docker-api/problem.js";
import {
  FailedPreconditionError,
  InvalidArgumentError,
  NotFoundError,
} from "../../../shared/errors/cluster-error.js";
import { readableFormat } from "../../../shared/model/node.js";
import type { StoredRecord } from "../../../shared/records/record.js";
import { listProblems } from "../../problems/core/list-problems.js";
import { isOpen } from "../../problems/core/plan-problems.js";
import { closedProblems, withoutSilence } from "../../problems/core/read-problems.js";
import { type ManagerStatuses, ruleInput } from "../../problems/rule-input.js";
import { listRecords } from "../../records/core/read-records.js";
import { updateRecord } from "../../records/write-records.js";
import { checkReadableByManagers, RECORDS_FORMAT } from "../../store/core/manager-formats.js";
import type { StoreView } from "../../store/core/view.js";
import type { Transaction } from "../../store/store-access.js";
import { writerFor } from "../access/client-writer.js";
import { type ApiContext, readCommitted } from "../api-context.js";
import { pathId, readJson } from "../request-input.js";
import { serve } from "../route-handler.js";

/** A forgotten silence must not hide a problem for ever. */
const SILENCE_DAYS_MAX = 30;
/** The format of the first release that keeps problems. */
const PROBLEMS_FORMAT = 10;

export function serveProblems(app: FastifyInstance, context: ApiContext): void {
  serve(app, "GET /skep/v1/problems", () =>
    readCommitted(context, (view, manager) => {
      checkLeaderKeepsProblems(view, manager);
      return listProblems(ruleInput(view, manager, context.clock.wallMs()));
    }),
  );

  serve(app, "GET /skep/v1/problems/history", () => readCommitted(context, closedProblems));

  // A repeated request only sets the same silence again.
  serve(app, "POST /skep/v1/problems/:id/silence", (request) => {
    const { For: durationNs } = readJson(request, SilenceRequest);
    if (durationNs === undefined || durationNs < 0 || durationNs > SILENCE_DAYS_MAX * DAY_NS)
      throw new InvalidArgumentError(
        `a silence needs a duration of at most ${SILENCE_DAYS_MAX} days`,
      );
    return writerFor(request, context).update((tx) =>
      silence(tx, resolveOpenProblem(tx.view, pathId(request)), durationNs / NS_PER_MS),
    );
  });
}

/** During an upgrade, no manager may be looking for problems. An empty list would then wrongly say that all is well. */
function checkLeaderKeepsProblems(view: StoreView, managers: ManagerStatuses): void {
  const leader = view.nodes().find(({ id }) => managers.managerStatus(id)?.leader === true);
  if (leader?.description !== undefined && readableFormat(leader) < PROBLEMS_FORMAT)
    throw new FailedPreconditionError(
      "the leader's release of Skep does not look for problems: run `skep cluster upgrade`",
    );
  checkReadableByManagers(view, RECORDS_FORMAT);
}

function silence(tx: Transaction, record: StoredRecord<"problem">, durationMs: number): Problem {
  const problem =
    durationMs === 0
      ? withoutSilence(record.facts.problem)
      : { ...record.facts.problem, SilencedUntil: new Date(tx.atMs + durationMs).toISOString() };
  updateRecord(tx, record, { problem });
  return problem;
}

/** @param reference the name of the problem's subject, or else the beginning of its id */
function resolveOpenProblem(view: StoreView, reference: string): StoredRecord<"problem"> {
  const open = listRecords(view, "problem").filter(isOpen);
  const named = open.filter(({ facts }) => facts.problem.Subject.Name === reference);
  const matches = named.length > 0 ? named : open.filter(({ key }) => key.startsWith(reference));
  const [match, ...others] = matches;
  if (match === undefined || reference === "") throw new NotFoundError("open problem", reference);
  if (others.length === 0) return match;
  const choices = matches.map(({ facts, key }) => `${key} (${facts.problem.Kind})`).join(", ");
  throw new InvalidArgumentError(
    `${reference} matches several problems, so give one of their ids: ${choices}`,
  );
}
