/** The file in which a host remembers the uses of its directories. Like them, it outlasts the host's node. */
import { execFile } from "node:child_process";

import { Limiter } from "../../shared/async/limiter.js";
import type { DirectoryUse } from "../../shared/docker-api/node-spec.js";
import { readReplaceableJson, replaceFile } from "../../shared/durable-file.js";
import type { ClusterId } from "../../shared/model/ids.js";
import type { Logger } from "../../shared/ports/logger.js";

/** The engine has just resolved the same path for the container, so a server that works answers at once. */
const RESOLVE_TIMEOUT_MS = 5_000;

export interface DirectoryStorage {
  readonly load: () => Promise<readonly DirectoryUse[]>;
  /** It never fails, because a full disk must not keep a task from starting. */
  readonly save: (uses: readonly DirectoryUse[], signal: AbortSignal) => Promise<void>;
  /** Returns the path without symbolic links, or undefined if that cannot be found out in time. */
  readonly resolve: (path: string, signal: AbortSignal) => Promise<string | undefined>;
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
    resolve: resolveLinks,
  };
}

/** A lost file server would block a thread of the daemon for good, so another process asks. Nothing waits for its end. */
function resolveLinks(path: string, signal: AbortSignal): Promise<string | undefined> {
  const until = AbortSignal.any([signal, AbortSignal.timeout(RESOLVE_TIMEOUT_MS)]);
  return new Promise((resolve) => {
    execFile("realpath", ["-e", "--", path], { signal: until }, (error, stdout) =>
      resolve(error === null ? stdout.slice(0, -1) : undefined),
    );
  });
}
