/** Creates the components that keep a host's disks from filling up, and that notice a due reboot. */
import { join } from "node:path";

import { runConcurrently } from "../../shared/async/run-concurrently.js";
import { EngineClient } from "../../shared/engine/engine-client.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import { FIND_NAMED_IMAGES } from "../../shared/rpc/images-rpc.js";
import { BuiltImages } from "../../worker/disk/built-images.js";
import { DEFAULT_DISK_LIMITS, type DiskLimits } from "../../worker/disk/core/disk-space.js";
import { type DiskCleaner, DiskMonitor } from "../../worker/disk/disk-monitor.js";
import { hostDisks } from "../../worker/disk/disks.js";
import { ImageCleaner } from "../../worker/disk/image-cleaner.js";
import { RebootMonitor } from "../../worker/disk/reboot-monitor.js";
import { StoredMap } from "../../worker/disk/stored-map.js";
import { taskOf } from "../../worker/engine/docker/container-labels.js";
import type { NodeIdentity } from "../identity/identity.js";
import type { ManagerClient } from "../manager-calls/manager-client.js";
import type { HostEngine } from "./create-engine.js";

export interface DiskMonitorContext {
  readonly host: HostEngine;
  /** The logs of ended tasks, which are removed first. */
  readonly logs: DiskCleaner;
  readonly dataDir: string;
  readonly engineSocket: string;
  readonly diskLimits?: DiskLimits;
  readonly identity: NodeIdentity;
  readonly client: ManagerClient;
  readonly onChange: () => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface DiskParts {
  readonly monitor: DiskMonitor;
  readonly reboot: RebootMonitor;
  /** Absent where tasks have no images. */
  readonly built: BuiltImages | undefined;
  /** Runs all parts until `signal` aborts. */
  run(signal: AbortSignal): Promise<void>;
}

export function createDiskMonitor(context: DiskMonitorContext): DiskParts {
  const {
    client,
    clock,
    dataDir,
    diskLimits = DEFAULT_DISK_LIMITS,
    engineSocket,
    host,
    onChange,
  } = context;
  const logger = context.logger.child({ part: "disk" });
  const { dataFolders: folders, pulledImages: pulled } = host;
  const builtPath = join(dataDir, "worker", "built-images.json");
  const built = pulled && new BuiltImages(new StoredMap(builtPath, logger), pulled, clock);
  const images =
    pulled &&
    built &&
    new ImageCleaner({
      client: new EngineClient(() => engineSocket, clock),
      folders,
      pulled,
      built,
      clock,
      isTask: (labels) => taskOf(labels, context.identity.node) !== undefined,
      findNamed: async (names) => {
        const request = { images: names };
        return (await client.call((manager) => manager.call(FIND_NAMED_IMAGES, request))).named;
      },
      logger,
    });
  const monitor = new DiskMonitor({
    engineFolders: folders,
    dataDir,
    disks: hostDisks,
    limits: diskLimits,
    cleaners: [context.logs, images].filter((cleaner) => cleaner !== undefined),
    states: new StoredMap(join(dataDir, "worker", "disks.json"), logger),
    onChange,
    clock,
    logger,
  });
  const earliest = new StoredMap<number>(join(dataDir, "worker", "reboot-due.json"), logger);
  const reboot = new RebootMonitor({ earliest, onChange, clock });
  const run = (signal: AbortSignal): Promise<void> =>
    runConcurrently(signal, [
      (until) => monitor.run(until),
      (until) => reboot.run(until),
      async (until) => {
        if (diskLimits.cleanAbove < 100) await images?.run(until);
      },
    ]);
  return { monitor, reboot, built, run };
}
