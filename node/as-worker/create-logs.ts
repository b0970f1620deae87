/** Creates the components that keep the logs of ended tasks, and that send logs to managers. */
import { join } from "node:path";

import { EngineUnavailableError } from "../../shared/errors/engine-errors.js";
import type { EngineHealth } from "../../shared/model/engine-health.js";
import { DEFAULT_DISK_LIMITS } from "../../worker/disk/core/disk-space.js";
import type { LogSource } from "../../worker/engine/engine.js";
import { DEFAULT_ARCHIVE_LIMITS } from "../../worker/logs/core/retention.js";
import { LogArchive } from "../../worker/logs/log-archive.js";
import { LogKeeper } from "../../worker/logs/log-keeper.js";
import { LogPublisher } from "../../worker/logs/log-publisher.js";
import type { HostEngine } from "./create-engine.js";
import type { WorkerOptions } from "./worker-options.js";

export interface LogParts {
  readonly archive: LogArchive;
  readonly keeper: LogKeeper;
  readonly publisher: LogPublisher;
}

export function createLogs(
  options: WorkerOptions,
  { engine }: HostEngine,
  engineHealth: () => EngineHealth | undefined,
): LogParts {
  const { clock, dataDir, diskLimits = DEFAULT_DISK_LIMITS, identity } = options;
  const logger = options.logger.child({ part: "logs" });
  const archive = new LogArchive({
    folder: join(dataDir, "worker", "logs"),
    limits: options.logLimits ?? DEFAULT_ARCHIVE_LIMITS,
    // Logs must not fill the disk of a host that has turned both limits off.
    diskPercentMax: Math.min(
      diskLimits.cleanAbove,
      diskLimits.fullAbove,
      DEFAULT_DISK_LIMITS.fullAbove,
    ),
    clock,
    logger,
  });
  const source: LogSource = {
    readLog(taskId, logOptions, signal) {
      // Lines are merged by time, so an engine that hangs would hold back the lines of all hosts.
      if ((engineHealth()?.kind ?? "answers") !== "answers")
        throw new EngineUnavailableError("the engine of its host does not answer");
      return engine.readLog(taskId, logOptions, signal);
    },
  };
  const trust = { kind: "member", identity } as const;
  return {
    archive,
    keeper: new LogKeeper({ archive, engine, clock, logger }),
    publisher: new LogPublisher({ archive, source, trust, clock, logger }),
  };
}
