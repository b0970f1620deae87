/**
 * Builds the leader's loop that backs up, restores and moves volumes. The generic `OperationKeeper`
 * asks the planner for the next step of each subject, and commits the step or carries out its effect.
 * A subject is an operation (`operation/ID`), or a standing duty for one volume, such as its backup
 * schedule (`schedule/KEY`) or the renaming and removal of its copies (`copies/KEY`).
 */
import { newId } from "../../../../shared/model/ids.js";
import type { Random } from "../../../../shared/ports/random.js";
import type { LeaderLoop } from "../../../leader/loops/loop.js";
import { OperationKeeper } from "../../../leader/operations/operation-keeper.js";
import type { OperationKind } from "../../../leader/operations/operation-kind.js";
import { allVolumes } from "../../../scheduling/volumes/core/lookup/read-volumes.js";
import { collectingDelayMs } from "../records/volume-keeper.js";
import { logLineOf } from "./core/log-lines.js";
import { idOfSubject, nextStep, type Subject } from "./core/planner.js";
import type { Answer, Effect, Writes } from "./core/step.js";
import { affectedSubjects, allSubjects, followsEveryCommit } from "./core/subjects.js";
import { carryOut, type EffectOptions, showStep } from "./effects.js";
import { write } from "./write-step.js";

export function volumeOperationKeeper(
  options: EffectOptions & { readonly random: Random },
): LeaderLoop {
  const { random, storage } = options;
  const kind: OperationKind<Writes, Effect, Answer, Subject> = {
    name: "volume operations",
    // An operation that has ended stays a subject until its processes, locks and helpers are closed.
    allSubjects: (view) => allSubjects(view, storage.unclosed()),
    affectedSubjects,
    collectingDelayMs: (view) => collectingDelayMs(allVolumes(view).length),
    followsEveryCommit,
    plan: (input, subject, resultsOf) =>
      nextStep(
        {
          ...input,
          newId: () => newId(random),
          unclosed: () => storage.unclosed(),
          // The last error in renaming or removing a copy of the volume.
          problemOf: (key) =>
            resultsOf(`copies/${key}`).findLast(({ error }) => error)?.error?.message,
        },
        subject,
      ),
    write,
    logLineOf,
    carryOut: (effect, signal, subject) => carryOut(options, effect, signal, idOfSubject(subject)),
    // An order tells a node to create, copy, hold, rename or discard a copy, and can be repeated from
    // any point, and so can a wait. Other effects cannot: a download, for example, needs an empty volume.
    failsWhenAborted: (effect) => effect.kind !== "order" && effect.kind !== "end-of-leases",
    showText: (text, subject) => showStep(options, idOfSubject(subject), text),
  };
  return new OperationKeeper(kind, options);
}
