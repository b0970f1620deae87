/** The file in which a host remembers the uses of its directories. Like them, it outlasts the host's node. */
import { Limiter } from "../../shared/async/limiter.js";
import type { DirectoryUse } from "../../shared/docker-api/node-spec.js";
import { readReplaceableJson, replaceFile } from "../../shared/durable-file.js";
import type { ClusterId } from "../../shared/model/ids.js";
import type { Logger } from "../../shared/ports/logger.js";

export interface DirectoryStorage {
  readonly load: () => Promise<readonly DirectoryUse[]>;
  /** It never fails, because a full disk must not keep a task from starting. */
  readonly save: (uses: readonly DirectoryUse[], signal: AbortSignal) => Promise<void>;
}

interface Content {
  readonly clusterId: ClusterId;
  readonly uses: readonly DirectoryUse[];
}

export function directoryFile(
  path: string,
  clusterId: ClusterId,
  logger: Logger,
): DirectoryStorage {
  const writes = new Limiter(1);
  const write = (content: Content): Promise<void> =>
    replaceFile(path, JSON.stringify(content), "durable").catch((error: unknown) =>
      logger.warn({ path, error }, "cannot record the uses of directories"),
    );
  return {
    async load() {
      const content = await readReplaceableJson<Content>(path, logger);
      // The services of another cluster have other data, even under the same names.
      return content?.clusterId === clusterId ? content.uses : [];
    },
    save: (uses, signal) => writes.run(() => write({ clusterId, uses }), signal),
  };
}
