/** Creates the component that keeps the disk of a host's tasks from filling up. */
import { EngineClient } from "../../shared/engine/engine-client.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import { FIND_NAMED_IMAGES } from "../../shared/rpc/images-rpc.js";
import { DEFAULT_DISK_LIMITS, type DiskLimits } from "../../worker/disk/core/disk-space.js";
import { DiskMonitor } from "../../worker/disk/disk-monitor.js";
import { ImageCleaner } from "../../worker/disk/image-cleaner.js";
import { taskOf } from "../../worker/engine/docker/container-labels.js";
import type { NodeIdentity } from "../identity/identity.js";
import type { ManagerClient } from "../manager-calls/manager-client.js";
import type { HostEngine } from "./create-engine.js";

export interface DiskMonitorContext {
  readonly host: HostEngine;
  readonly engineSocket: string;
  readonly diskLimits?: DiskLimits;
  readonly identity: NodeIdentity;
  readonly client: ManagerClient;
  readonly onChange: () => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

export function createDiskMonitor(context: DiskMonitorContext): DiskMonitor {
  const { client, clock, diskLimits = DEFAULT_DISK_LIMITS, engineSocket, host, onChange } = context;
  const logger = context.logger.child({ part: "disk" });
  const { dataFolders: folders, pulledImages: pulled } = host;
  const images =
    pulled &&
    new ImageCleaner({
      client: new EngineClient(() => engineSocket, clock),
      pulled,
      isTask: (labels) => taskOf(labels, context.identity.node) !== undefined,
      findNamed: async (names) => {
        const request = { images: names };
        return (await client.call((manager) => manager.call(FIND_NAMED_IMAGES, request))).named;
      },
      logger,
    });
  return new DiskMonitor({
    folders,
    limits: diskLimits,
    onChange,
    clock,
    logger,
    ...(images && { images }),
  });
}
