/** `/skep/v1/problems`: an extension to Docker's API. Every manager answers the reads from its own copy of the state. */
import { DAY_NS, NS_PER_MS } from "../../../shared/core/time.js";
import { SilenceRequest } from "../../../shared/docker-api/problem.js";
import {
  FailedPreconditionError,
  InvalidArgumentError,
} from "../../../shared/errors/cluster-error.js";
import { readableFormat } from "../../../shared/model/node.js";
import { listProblems } from "../../monitoring/problems/core/list-problems.js";
import { closedProblems } from "../../monitoring/problems/core/read-problems.js";
import { type ManagerStatuses, ruleInput } from "../../monitoring/problems/rule-input.js";
import { silence } from "../../monitoring/problems/silence.js";
import { checkReadableByManagers, RECORDS_FORMAT } from "../../store/core/manager-formats.js";
import type { StoreView } from "../../store/core/view.js";
import { writerFor } from "../access/client-writer.js";
import { readCommitted } from "../api-context.js";
import { pathId, readJson } from "../request-input.js";
import { type Route, route } from "../route.js";

/** A forgotten silence must not hide a problem for ever. */
const SILENCE_DAYS_MAX = 30;
/** The format of the first release that keeps problems. */
const PROBLEMS_FORMAT = 10;

export const problemRoutes: readonly Route[] = [
  route("GET /skep/v1/problems", {
    summary: "The open problems",
    isInternal: true,
    role: "viewer",
    handle: (_request, context) =>
      readCommitted(context, (view, manager) => {
        checkLeaderKeepsProblems(view, manager);
        return listProblems(ruleInput(view, manager, context.clock.wallMs()), context.features);
      }),
  }),

  route("GET /skep/v1/problems/history", {
    summary: "The closed problems",
    isInternal: true,
    role: "viewer",
    handle: (_request, context) => readCommitted(context, closedProblems),
  }),

  // A repeated request only sets the same silence again.
  route("POST /skep/v1/problems/:id/silence", {
    summary: "Silence a problem",
    isInternal: true,
    role: "operator",
    isRepeatable: true,
    body: SilenceRequest,
    handle: (request, context) => {
      const { For: durationNs, InAdvance = false } = readJson(request);
      if (durationNs === undefined || durationNs < 0 || durationNs > SILENCE_DAYS_MAX * DAY_NS)
        throw new InvalidArgumentError(
          `a silence needs a duration of at most ${SILENCE_DAYS_MAX} days`,
        );
      const wanted = {
        reference: pathId(request),
        durationMs: durationNs / NS_PER_MS,
        mayBeInAdvance: InAdvance,
      };
      return writerFor(request, context).update((tx) => silence(tx, wanted));
    },
  }),
];

/** During an upgrade, no manager may be looking for problems. An empty list would then wrongly say that all is well. */
function checkLeaderKeepsProblems(view: StoreView, managers: ManagerStatuses): void {
  const leader = view.nodes().find(({ id }) => managers.managerStatus(id)?.leader === true);
  if (leader?.description !== undefined && readableFormat(leader) < PROBLEMS_FORMAT)
    throw new FailedPreconditionError(
      "the leader's release of Skep does not look for problems: run `skep cluster upgrade`",
    );
  checkReadableByManagers(view, RECORDS_FORMAT);
}
