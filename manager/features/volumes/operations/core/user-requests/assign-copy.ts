/** Gives a copy whose owner Skep could not tell to the replica that a user names. */
import { InvalidArgumentError } from "../../../../../../shared/errors/cluster-error.js";
import { someOf } from "../../../../../../shared/model/verdict.js";
import type { Volume } from "../../../../../../shared/records/volume.js";
import { fail } from "../../../../../leader/operations/core/step.js";
import {
  findVolume,
  sameNameVolumes,
} from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { currentNode } from "../../../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../../../store/core/view.js";
import type { RequestFor } from "../operation-request.js";
import { type CopyChoice, matchingCopies, onlyCopy } from "./choose-copy.js";
import { checkIdle } from "./volume-checks.js";

export interface Assignment {
  /** The records to store, in which the copy has changed its volume. */
  readonly volumes: readonly Volume[];
  /** It then makes the copy current. */
  readonly revert: RequestFor<"revert">;
}

/** @param slot such as `db.2` @throws NotFoundError, FailedPreconditionError, InvalidArgumentError */
export function planAssignment(view: StoreView, choice: CopyChoice, slot: string): Assignment {
  const { CopyID, Hostname, Key = "" } = onlyCopy(matchingCopies(view, choice), choice);
  const from = findVolume(view, Key) ?? fail("the cluster has no record of that copy yet");
  const copy = from.copies.find(({ id }) => id === CopyID);
  if (copy?.role !== "kept" || copy.replacedAtMs !== undefined)
    fail(`the copy on ${Hostname} is or was in use as volume ${Key}, so its owner is known`);
  const { bySlot } = sameNameVolumes(view, from.name);
  const to = bySlot.get(slot);
  if (to === undefined)
    throw new InvalidArgumentError(
      `volume ${from.name} has no slot ${slot}: it has ${someOf([...bySlot.keys()])}`,
    );
  if (currentNode(view, to) !== undefined)
    fail(
      `${slot} has its volume ${to.key} on a node: only a replica that has lost it gets another`,
    );
  const revert = { operation: "revert", volumes: [to.key], copy: copy.id } as const;
  if (to.key === from.key) return { volumes: [], revert };
  checkIdle(view, from.key);
  const volumes = [
    { ...from, copies: from.copies.filter((other) => other !== copy) },
    { ...to, copies: [...to.copies, copy] },
  ];
  return { volumes, revert };
}
