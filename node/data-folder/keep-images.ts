/** Sets aside the images that may exist on no other host, before a manager's state is deleted or reset. */
import { join } from "node:path";

import { digestsIn, imageFolder, linkBlobs } from "../../manager/features/images/blob-files.js";
import { blobsToKeep } from "../../manager/features/images/core/kept-blobs.js";
import type { StoreView } from "../../manager/store/core/view.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { CertifiedNode } from "../../shared/rpc/tls-identity.js";
import { managerFolder } from "./manager-folder.js";

interface ManagerHost {
  readonly dataDir: string;
  readonly identity: { readonly node: CertifiedNode };
  readonly logger: Logger;
}

/** This folder stays after the host has left the cluster, and no other cluster reads it. */
export function keptImagesFolder({ dataDir, identity }: ManagerHost): string {
  return join(dataDir, "kept-images", identity.node.clusterId);
}

/** @param view the last state of the manager, which must have stopped; without it, all images are kept */
export async function keepImages(host: ManagerHost, view?: StoreView): Promise<void> {
  const from = imageFolder(managerFolder(host.dataDir));
  const to = keptImagesFolder(host);
  const digests = blobsToKeep(view, host.identity.node.nodeId, await digestsIn(from));
  if (digests.length === 0) return;
  await linkBlobs(digests, { from, to });
  host.logger.warn(
    { folder: to },
    "keeping images that may exist nowhere else: the cluster gets them when this host is its manager again",
  );
}
