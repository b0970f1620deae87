/**
 * The command lines of releases 0.2 and 0.3 move a volume themselves: they send its archive to the other node, compare
 * archives, and remove the original. Archives lack ACLs and most extended attributes, so a pass of rsync adds these first.
 */
import type { FastifyRequest } from "fastify";

import {
  ClusterError,
  FailedPreconditionError,
  UnavailableError,
} from "../../../../shared/errors/cluster-error.js";
import { type Node, nodeHostname } from "../../../../shared/model/node.js";
import type { CopyOrder } from "../../../../shared/model/volumes/volume-orders.js";
import type { ApiContext } from "../../../api/api-context.js";
import { queryText } from "../../../api/request-input.js";
import type { StoreView } from "../../../store/core/view.js";
import { VOLUME_ACCESS } from "../memory.js";

/**
 * @returns undefined for other requests, and where an agent is too old for rsync
 * @throws FailedPreconditionError the request fits several originals
 */
export function originalOfMove(
  view: StoreView,
  request: FastifyRequest,
  target: Node,
  name: string,
): CopyOrder["from"] | undefined {
  const slot = queryText(request, "slot");
  const restoredAt = queryText(request, "restoredAt") ?? "";
  // Other programs may send any archive with a slot.
  const isMove = slot !== undefined && request.headers["user-agent"]?.endsWith("(skep)");
  if (!isMove || target.description?.VolumeDetails === undefined) return undefined;
  const [source, ...others] = view
    .nodes()
    .filter(
      ({ description: { RestoredVolumes, Volumes } = {}, id, status }) =>
        id !== target.id &&
        status.state === "ready" &&
        Volumes?.[name] === slot &&
        (RestoredVolumes?.[name] ?? "") === restoredAt,
    );
  if (others.length > 0)
    throw new FailedPreconditionError(
      `this release of skep would move volume ${name} without its ACLs and extended attributes: upgrade it`,
    );
  const id = source?.description?.VolumeDetails?.[name]?.ID;
  return source && id !== undefined ? { nodeId: source.id, name, id } : undefined;
}

/** @throws FailedPreconditionError the copy is incomplete. The client then keeps the original. */
export async function addAttributes(
  { host }: ApiContext,
  from: CopyOrder["from"],
  target: Node,
  signal: AbortSignal,
): Promise<void> {
  const { memory, store } = host.manager();
  const volumes = memory.get(VOLUME_ACCESS);
  const { name } = from;
  const id = store.committed.node(target.id)?.description?.VolumeDetails?.[name]?.ID;
  try {
    if (id === undefined)
      throw new UnavailableError(`node ${nodeHostname(target)} does not report the copy`);
    await volumes.carryOut(target.id, { kind: "copy", from, to: { name, id } }, { signal });
  } catch (cause) {
    if (!(cause instanceof ClusterError)) throw cause;
    throw new FailedPreconditionError(
      `volume ${name} was not moved, because its copy on ${nodeHostname(target)} lacks its ACLs and extended attributes: ${cause.message}`,
      { cause },
    );
  }
}
