/**
 * Creates the component that attaches users' containers to cluster networks, on hosts that support
 * these.
 */
import type { NodeId } from "../../shared/model/ids.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { Random } from "../../shared/ports/random.js";
import { ATTACH, DETACH, OBSERVE } from "../../shared/rpc/attachments-rpc.js";
import type { RpcClient } from "../../shared/rpc/rpc-client.js";
import type { NetworkReconciler } from "../../worker/agent/assignment-handler.js";
import {
  type AttachmentClient,
  AttachmentReconciler,
} from "../../worker/agent/attachment-reconciler.js";
import type { AttachedContainers } from "../../worker/engine/docker/attached-containers.js";
import type { HostNetwork } from "../../worker/network/host-network.js";
import type { Router } from "../../worker/routes/router.js";

type CallManagers = <Answer>(call: (client: RpcClient) => Promise<Answer>) => Promise<Answer>;

export interface AttachmentsOptions {
  readonly nodeId: NodeId;
  /** Absent where containers cannot be attached to cluster networks. */
  readonly attachedContainers: AttachedContainers | undefined;
  readonly network: HostNetwork | undefined;
  readonly callManagers: CallManagers;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export function createAttachments({
  callManagers,
  attachedContainers,
  network,
  ...options
}: AttachmentsOptions): AttachmentReconciler | undefined {
  if (attachedContainers === undefined || network === undefined) return undefined;
  return new AttachmentReconciler({
    ...options,
    containers: attachedContainers,
    networkState: () => network.desired,
    managers: attachmentCalls(callManagers),
  });
}

/** Passes network state on to the attachments, which depend on it. */
export function networkStateHandler(
  network: HostNetwork,
  attachments: AttachmentReconciler | undefined,
  router: Pick<Router, "drain" | "health" | "versions"> | undefined,
): NetworkReconciler {
  return {
    update: async (state, applied) => {
      const stored = network.update(state, () => {
        router?.health.networksApplied();
        if (router) router.drain.follow(applied);
        else applied();
      });
      // The router needs the files as soon as its DNS shows two versions.
      void router?.versions.update();
      await stored;
      attachments?.networksChanged(state);
    },
  };
}

function attachmentCalls(callManagers: CallManagers): AttachmentClient {
  return {
    attach: (request) => callManagers((client) => client.call(ATTACH, request)),
    observe: async (request) => {
      await callManagers((client) => client.call(OBSERVE, request));
    },
    detach: async (request) => {
      await callManagers((client) => client.call(DETACH, request));
    },
  };
}
