/** Decides whether an update keeps its ready tasks because of a disconnected host. */
import type { Node } from "../../../../../shared/model/node.js";
import type { Service } from "../../../../../shared/model/service.js";
import type { StoreView } from "../../../../store/core/view.js";
import { disconnectedPeer } from "../disconnected-peer.js";
import { rotatedSecrets } from "./awaited-database.js";

/** A rollback and the rotation of a secret do not wait, because the old tasks may be ready and still fail requests. */
export function awaitedPeer(view: StoreView, service: Service): Node | undefined {
  if (view.revision(service.id, service.revision)?.rollbackOf !== undefined) return undefined;
  const host = disconnectedPeer(view, service);
  return host === undefined || rotatedSecrets(view, service).length > 0 ? undefined : host;
}
