/** The result of the dry run of one loss, from which the findings follow. */
import type { LostTask } from "../../../../shared/docker-api/drill.js";
import type { ImageHosts } from "../../../../shared/docker-api/stored-images.js";
import type { ClusterVolume } from "../../../../shared/docker-api/volume.js";
import type { ServiceId } from "../../../../shared/model/ids.js";
import type { Node } from "../../../../shared/model/node.js";
import type { StoreView } from "../../../store/core/view.js";

export interface SimulatedLoss {
  readonly before: StoreView;
  readonly after: StoreView;
  readonly atMs: number;
  readonly hasQuorum: boolean;
  /** The lost nodes. */
  readonly nodes: readonly Node[];
  /** The copies of volumes on the lost nodes. */
  readonly copies: readonly ClusterVolume[];
  /** The tasks of the lost nodes, each with what becomes of it. */
  readonly tasks: ReadonlyMap<ServiceId, readonly LostTask[]>;
  /** What the engines have answered, by the name of the image. */
  readonly images: ReadonlyMap<string, ImageHosts>;
}

/** Whether this host name or address is that of a lost node. */
export function isLostHost({ nodes }: SimulatedLoss, host: string): boolean {
  return nodes.some(
    ({ description, status }) =>
      [description?.Hostname, status.address].includes(host) ||
      description?.Network?.Addresses?.some(({ Addr }) => Addr?.startsWith(`${host}/`)),
  );
}
