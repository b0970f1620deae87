/** Changes the settings, the join tokens, the unlock key and the root certificate of the swarm. */
import type { FastifyRequest } from "fastify";

import { type CompleteSwarmSpec, mergeSwarmSpec } from "../../../shared/docker-api/defaults.js";
import type { SwarmInitRequest, SwarmSpec } from "../../../shared/docker-api/swarm-spec.js";
import { createUnlockKey } from "../../../shared/encryption/unlock-key.js";
import {
  FailedPreconditionError,
  InvalidArgumentError,
  TryAgainError,
  UnavailableError,
} from "../../../shared/errors/cluster-error.js";
import { MalformedRequestError } from "../../../shared/errors/malformed-request.js";
import type { Cluster, JoinTokens } from "../../../shared/model/cluster.js";
import type { NodeId } from "../../../shared/model/ids.js";
import type { Random } from "../../../shared/ports/random.js";
import { labelsProblem } from "../../../shared/settings/core/check-labels.js";
import { newJoinTokens } from "../../certificates/ca/join-tokens.js";
import { isReadableByManagers } from "../../store/core/manager-formats.js";
import type { StoreView } from "../../store/core/view.js";
import { userOf, writerFor } from "../access/client-writer.js";
import type { ApiContext } from "../api-context.js";
import type { BeginOperation, FeatureRules } from "../feature-rules.js";
import { idempotent, queryText } from "../request-input.js";
import { changedLabels, checkSwarmSpec, isAutolocked } from "./core/check-swarm.js";

/** From this format on, the state records that an unlock key has not been shown. */
const UNSEEN_KEY_FORMAT = 5;

interface SwarmUpdate {
  readonly sent: SwarmSpec;
  readonly expectedVersion: number;
  readonly rotated: { readonly [secret in keyof JoinTokens | "unlockKey"]?: boolean };
}

export async function updateSwarm(
  request: FastifyRequest,
  context: ApiContext,
  { sent, expectedVersion, rotated }: SwarmUpdate,
): Promise<void> {
  const manager = context.host.manager();
  checkSwarmSpec({ ...sent, Name: sent.Name === "" ? undefined : sent.Name } as SwarmSpec);
  const operationId = operationIdOf(request);
  const plannedFor = requireCluster(manager.store.committed.cluster()).version;
  const { caConfig, ...roots } = await manager.issuer.planRootChange(sent.CAConfig ?? {});
  await writerFor(request, context).update(
    (tx) => {
      const cluster = requireCluster(tx.view.cluster());
      if (cluster.version !== plannedFor && cluster.version === expectedVersion)
        throw new TryAgainError("the swarm was changed at the same time; try again");
      const merged = mergeSwarmSpec(cluster.spec, { ...sent, CAConfig: caConfig });
      const { spec, operations } = acceptSettings(tx.view, merged, context.features);
      const isLocked = spec.EncryptionConfig.AutoLockManagers === true;
      if (rotated.unlockKey === true && !isLocked) {
        throw new FailedPreconditionError("cannot rotate because autolock is not turned on");
      }
      const needsKey = isLocked && (rotated.unlockKey === true || cluster.unlockKey === undefined);
      tx.apply({
        kind: "update-cluster",
        expectedVersion,
        spec,
        joinTokens: rotateTokens(cluster, rotated, context.random),
        ...roots,
        ...(needsKey && { unlockKey: createUnlockKey(context.random) }),
        ...(needsKey && canMarkUnseen(tx.view) && { unlockKeyUnseen: true }),
      });
      if (operationId !== undefined)
        for (const begin of operations) begin(tx, { id: operationId, by: userOf(request) });
    },
    idempotent(request, "update-swarm", () => undefined),
  );
  // A user may restart this manager as soon as the new key is shown.
  await manager.followUnlockKey();
}

/** @throws InvalidArgumentError */
function acceptSettings(
  view: StoreView,
  merged: CompleteSwarmSpec,
  features: readonly FeatureRules[],
): { readonly spec: CompleteSwarmSpec; readonly operations: readonly BeginOperation[] } {
  const invalid = labelsProblem("cluster", changedLabels(view.cluster()?.spec, merged));
  if (invalid !== undefined) throw new InvalidArgumentError(invalid);
  let spec = merged;
  const operations: BeginOperation[] = [];
  for (const feature of features) {
    const accepted = feature.acceptSettings?.(view, spec);
    if (accepted === undefined) continue;
    spec = accepted.spec;
    operations.push(accepted.beginOperation);
  }
  return { spec, operations };
}

/**
 * With `?operation=ID`, a change of the routers' images is an operation. A client of an earlier release does not
 * ask for one: it undoes a failed change itself, and would take the leader's undo for a success.
 */
function operationIdOf(request: FastifyRequest): string | undefined {
  const id = queryText(request, "operation");
  if (id === undefined || /^[\w-]{1,64}$/.test(id)) return id;
  throw new MalformedRequestError(
    "the id of an operation has 1 to 64 letters, digits, hyphens or underscores",
  );
}

/** Applies the options beside `--force-new-cluster`. Settings that they omit keep their values. */
export async function applyOptions(
  request: FastifyRequest,
  context: ApiContext,
  { sent, nodeId }: { readonly sent: SwarmInitRequest; readonly nodeId: NodeId },
): Promise<void> {
  const { Availability } = sent;
  if (Availability) {
    await writerFor(request, context).update((tx) => {
      const { spec } = tx.view.node(nodeId) ?? {};
      if (spec !== undefined && spec.Availability !== Availability)
        tx.apply({ kind: "update-node", nodeId, spec: { ...spec, Availability } });
    });
  }
  // Docker's clients send empty labels and `false` for autolock also if the user named neither.
  const { EncryptionConfig: _lock, Labels = {}, ...settings } = sent.Spec ?? {};
  const spec = {
    ...settings,
    ...(Object.keys(Labels).length > 0 && { Labels }),
    ...(isAutolocked(sent) && { EncryptionConfig: { AutoLockManagers: true } }),
  };
  const { version } = requireCluster(context.host.manager().store.committed.cluster());
  await updateSwarm(request, context, { sent: spec, expectedVersion: version, rotated: {} });
}

export function requireCluster(cluster: Cluster | undefined): Cluster {
  if (cluster === undefined) throw noSwarm();
  return cluster;
}

export function noSwarm(): UnavailableError {
  return new UnavailableError("This node is not part of a swarm");
}

/** While a manager has an earlier release, a new key replaces the former key at once. */
function canMarkUnseen(view: StoreView): boolean {
  return isReadableByManagers(view, UNSEEN_KEY_FORMAT);
}

function rotateTokens(
  { authority, joinTokens }: Cluster,
  rotated: SwarmUpdate["rotated"],
  random: Random,
): JoinTokens {
  const fresh = newJoinTokens(authority, random);
  return {
    worker: rotated.worker === true ? fresh.worker : joinTokens.worker,
    manager: rotated.manager === true ? fresh.manager : joinTokens.manager,
  };
}
