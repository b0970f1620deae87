/** Services with a minimum of ready tasks. `convergence-check.ts` lets them wait only without a spare task. */
import { ignoringMinimum } from "../../../manager/api/services/core/min-available.js";
import { planDrain } from "../../../manager/features/drain/core/drain-change.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { MIN_AVAILABLE_LABEL } from "../../../shared/model/availability.js";
import { isJob } from "../../../shared/model/service.js";
import type { Random } from "../../../shared/ports/random.js";
import { KEEPS_MINIMUM, stoppedBelowMinimum } from "../cluster/minimum-check.js";
import { pick } from "../pick.js";
import { type Check, type CheckContext, slotName } from "./check-context.js";
import { workingSpec } from "./specs.js";
import { ofService, servicesOfUsers, update, type UserRequest } from "./user-requests.js";

export const FIRST_MINIMUM_SEED = 400_000;
const SEEDS = 100_000;

export function hasMinimums(seed: number): boolean {
  return seed >= FIRST_MINIMUM_SEED && seed < FIRST_MINIMUM_SEED + SEEDS;
}

export const MINIMUM_REQUESTS: Readonly<Record<string, UserRequest>> = {
  "set minimums": (view, random, atMs) =>
    servicesOfUsers(view)
      .filter(({ frame }) => !isJob(frame))
      .map((service) => update(view, service, (spec) => withMinimum(spec, random), atMs)),
  "drain two": (view, random, atMs) =>
    [false, random.below(4) === 0].map((IgnoreMinAvailable) =>
      planDrain(pick(random, view.nodes()), { IgnoreMinAvailable }, atMs),
    ),
  "ignore a minimum": (view, random, atMs) =>
    ofService(view, random, (service) => [
      ignoringMinimum(
        service,
        update(view, service, (spec) => spec, atMs),
        atMs,
      ),
    ]),
};

export function minimumCheck(context: CheckContext): Check {
  return {
    committed(events) {
      for (const task of stoppedBelowMinimum(context.view, events))
        context.reportViolation(KEEPS_MINIMUM, `${task.id} at ${slotName(task)} is stopped`);
    },
  };
}

/** Most leave one task to spare. */
function withMinimum(spec: ServiceSpec, random: Random): ServiceSpec {
  const minimum = Math.max(1, (spec.Mode?.Replicated?.Replicas ?? 3) - pick(random, [0, 1, 1, 2]));
  return { ...workingSpec(spec), Labels: { [MIN_AVAILABLE_LABEL]: `${minimum}` } };
}
