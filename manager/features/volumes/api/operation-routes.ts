/** Begins, shows and cancels operations on volumes. A request only stores its operation, which the leader carries out. */
import type { FastifyRequest } from "fastify";

import { onlyOne } from "../../../../shared/core/choose.js";
import type { BegunOperation } from "../../../../shared/docker-api/backups.js";
import { MalformedRequestError } from "../../../../shared/errors/malformed-request.js";
import { BACKUP_SECRETS } from "../../../../shared/model/reserved-secrets.js";
import type { Random } from "../../../../shared/ports/random.js";
import type { VolumeOperation } from "../../../../shared/records/volume-operation.js";
import { writerFor } from "../../../api/access/client-writer.js";
import { type ApiContext, readCommitted } from "../../../api/api-context.js";
import { findNode } from "../../../api/lookup/core/find-object.js";
import { idempotent, pathId, queryFlag, queryText } from "../../../api/request-input.js";
import { type RequestWithId, type Route, route } from "../../../api/route.js";
import {
  allVolumes,
  backupKeyOf,
  backupLogOf,
  blockingOperationOf,
  operationOf,
  volumesNamed,
} from "../../../scheduling/volumes/core/lookup/read-volumes.js";
import { isBeingCancelled } from "../../../scheduling/volumes/core/model/operation-kinds.js";
import type { RequestOutcome } from "../../../store/core/request-history.js";
import type { StoreView } from "../../../store/core/view.js";
import type { Transaction } from "../../../store/store-access.js";
import { waitForState } from "../../../store/wait-for-state.js";
import { homeOf } from "../operations/core/copies.js";
import { CANCEL_LIMIT_MS } from "../operations/core/distributed/restore.js";
import type { OperationRequest } from "../operations/core/operation-request.js";
import { planAssignment } from "../operations/core/user-requests/assign-copy.js";
import type { CopyChoice } from "../operations/core/user-requests/choose-copy.js";
import {
  copyToRevertTo,
  leftBehindWarnings,
  type RevertChoice,
  standbyToMoveTo,
  volumesToSwitch,
  volumeToMove,
} from "../operations/core/user-requests/choose-volume.js";
import { planRevert } from "../operations/core/user-requests/plan-revert.js";
import { beginOperation, cancelOperation } from "../operations/requests.js";
import { write } from "../operations/write-step.js";
import { groupOf } from "../records/core/volume-group.js";
import { showOperation, showRevertPlan } from "./core/show-operations.js";

export const volumeOperationRoutes: readonly Route[] = [
  route("GET /skep/v1/volume-operations/:id", {
    summary: "The progress of an operation on volumes, or its `Result`",
    role: "viewer",
    handle: async (request, context) =>
      await readCommitted(context, (view) => showOperation(view, pathId(request))),
  }),

  route("POST /skep/v1/volumes/:id/move", {
    summary:
      "Begin a move, or get the running one: `?to=N&node=N&stop=1`, by default to the standby; `ID` is empty if the volume is there",
    role: "admin",
    isRepeatable: true,
    handle: async (request, context) => {
      const subject = { operation: "move", volume: pathId(request) } as const;
      return await writeOnce(request, context, subject, (tx) => move(tx, request, context.random));
    },
  }),

  route("GET /skep/v1/volumes/:id/revert/plan", {
    summary: "The volumes, the warnings, and the copy or backup of a revert",
    role: "admin",
    handle: async (request, context) =>
      await readCommitted(context, (view) =>
        showRevertPlan(planRevert(view, revertChoiceOf(request)), context.clock.wallMs()),
      ),
  }),

  route("POST /skep/v1/volumes/:id/revert", {
    summary: "Return to a kept copy: `?copy=ID&node=N`; or start the standby: `?standby=1`",
    role: "admin",
    isRepeatable: true,
    handle: async (request, context) => {
      const operation = "revert";
      const volume = pathId(request);
      return await writeOnce(request, context, { operation, volume }, (tx) =>
        begin(
          tx,
          { operation, ...copyToRevertTo(tx.view, revertChoiceOf(request)) },
          context.random,
        ),
      );
    },
  }),

  route("POST /skep/v1/volumes/:id/assign", {
    summary: "Give a copy of unknown owner to a replica: `?copy=ID&slot=SLOT`",
    role: "admin",
    isRepeatable: true,
    handle: async (request, context) => {
      const subject = { operation: "revert", volume: pathId(request) } as const;
      const slot = queryText(request, "slot") ?? "";
      if (slot === "") throw new MalformedRequestError("name the replica: ?slot=SERVICE.SLOT");
      return await writeOnce(request, context, subject, (tx) => {
        const { revert, volumes } = planAssignment(tx.view, choiceOf(request), slot);
        write(tx, { volumes });
        return begin(tx, revert, context.random);
      });
    },
  }),

  route("POST /skep/v1/volumes/:id/cancel", {
    summary: "End the volume's operation",
    role: "admin",
    isRepeatable: true,
    handle: cancel,
  }),

  route("POST /skep/v1/backups/:id/cancel", {
    summary: "End the volume's operation",
    role: "admin",
    isRepeatable: true,
    handle: cancel,
  }),
];

/** It answers when the operation has ended, which takes a moment if a load is running. */
async function cancel(request: RequestWithId, context: ApiContext): Promise<undefined> {
  const keys = (view: StoreView): string[] => keysOf(view, pathId(request));
  await writerFor(request, context, BACKUP_SECRETS).update(
    (tx) => {
      const busy = keys(tx.view).filter((key) => operationOf(tx.view, key));
      cancelOperation(tx, onlyOne(busy) ?? pathId(request));
    },
    idempotent(request, "cancel-backup", () => undefined),
  );
  const hasEnded = (view: StoreView): boolean =>
    keys(view).every((key) => !isBeingCancelled(operationOf(view, key)));
  await waitForState(context.host.manager().store, hasEnded, {
    type: "record",
    clock: context.clock,
    timeoutMs: 2 * CANCEL_LIMIT_MS,
  });
}

export function choiceOf(request: RequestWithId): CopyChoice {
  return {
    volume: pathId(request),
    node: queryText(request, "node"),
    copy: queryText(request, "copy"),
  };
}

function revertChoiceOf(request: RequestWithId): RevertChoice {
  return { ...choiceOf(request), standby: queryFlag(request, "standby") };
}

export function begin(
  tx: Transaction,
  request: OperationRequest,
  random: Random,
): Required<BegunOperation> {
  const { operation, warnings } = beginOperation(tx, request, random);
  return { ID: operation.id, Volumes: operation.volumes, Warnings: warnings };
}

interface Subject extends Pick<VolumeOperation, "operation"> {
  readonly volume: string;
}

/** A request that is sent again, as after a change of leader, gets the operation that it has begun. */
export async function writeOnce(
  request: FastifyRequest,
  context: ApiContext,
  subject: Subject,
  write: (tx: Transaction) => BegunOperation,
): Promise<BegunOperation> {
  const replay = (outcome: RequestOutcome): BegunOperation =>
    begunBy(context.host.manager().store.committed, outcome, subject);
  const writer = writerFor(request, context, BACKUP_SECRETS);
  return await writer.update(write, idempotent(request, `begin-${subject.operation}`, replay));
}

/**
 * Finds the operation that a repeated request has begun. The outcome names only the first object that the request
 * created. If that object is not the operation, the volume's newest operation of this kind is taken.
 */
function begunBy(
  view: StoreView,
  { objectId = "" }: RequestOutcome,
  { operation, volume }: Subject,
): BegunOperation {
  const [kind, created] = objectId.split("/");
  const keys = keysOf(view, volume);
  const running = keys.map((key) => operationOf(view, key)).filter((found) => found !== undefined);
  const ended = keys.flatMap((key) => backupLogOf(view, key).history);
  const newest = [...running, ...ended].find((found) => found.operation === operation);
  const ID = (kind === "volume-operation" ? created : newest?.id) ?? "";
  const Volumes =
    running.find(({ id }) => id === ID)?.volumes ??
    allVolumes(view)
      .filter(({ backups }) => backups.history.some(({ id }) => id === ID))
      .map(({ key }) => key);
  return { ID, ...(Volumes.length > 0 && { Volumes }) };
}

function keysOf(view: StoreView, reference: string): string[] {
  return [
    ...new Set([
      reference,
      backupKeyOf(view, reference),
      ...volumesNamed(view, reference).map(({ key }) => key),
    ]),
  ];
}

/** `?to=NODE&node=NODE&stop=1&ignoreMinAvailable=1` */
function move(tx: Transaction, request: RequestWithId, random: Random): BegunOperation {
  const { view } = tx;
  const to = queryText(request, "to") ?? "";
  const named = to === "" ? undefined : findNode(view, to);
  const key = volumeToMove(
    view,
    { volume: pathId(request), node: queryText(request, "node") },
    named,
  );
  const running = blockingOperationOf(view, key);
  const targetId = named?.id ?? standbyToMoveTo(view, key);
  const override = queryFlag(request, "ignoreMinAvailable") && { ignoresMinimum: true };
  if (running?.operation === "move" && running.nodeId === targetId) {
    if (override) write(tx, { operation: { ...running, ...override } });
    return { ID: running.id, Volumes: running.volumes };
  }
  const group = groupOf(view, key);
  if (running === undefined && group.every((volume) => homeOf(view, volume)?.id === targetId))
    return { ID: "", Volumes: group.map((volume) => volume.key) };
  const leftBehind = named === undefined ? [] : leftBehindWarnings(view, key, named);
  const begun = begin(
    tx,
    {
      operation: "move",
      volumes: named === undefined ? volumesToSwitch(view, key, targetId) : [key],
      nodeId: targetId,
      mayStop: queryFlag(request, "stop"),
      ...override,
    },
    random,
  );
  return { ...begun, Warnings: [...begun.Warnings, ...leftBehind] };
}
