/** Puts a task's secrets and configs into its container: a read-only mount for each file. */
import { isAbsolute, join } from "node:path";

import type { TaskId } from "../../../shared/model/ids.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { PlaceholderValues } from "../../../shared/template/core/placeholders.js";
import type { EngineIdentity, TaskRun } from "../engine.js";
import { MemoryFiles, type Owner } from "../memory-files.js";
import { taskFiles } from "../task-files.js";
import type { ContainerInspect } from "./container-state.js";

export interface FileMount {
  readonly source: string;
  readonly target: string;
}

/** Docker's folders for relative targets. */
const TARGET_FOLDERS = { secret: "/run/secrets", config: "/" };

export class FileMounts {
  readonly #files: MemoryFiles;

  constructor(identity: EngineIdentity, logger: Logger) {
    this.#files = new MemoryFiles(identity, { engine: "docker", logger });
  }

  /**
   * Writes the files, which stay until `remove`.
   * @param root the host's user that is root in containers
   * @throws TaskRefusedError
   */
  async prepare(
    run: TaskRun,
    values: PlaceholderValues,
    root: Owner,
  ): Promise<readonly FileMount[]> {
    const files = taskFiles(run, values).map((file, index) => {
      const uid = root.uid + file.uid;
      const gid = root.gid + file.gid;
      return { ...file, uid, gid, path: String(index) };
    });
    if (files.length === 0) return [];
    const folder = await this.#files.write(run.taskId, files, root);
    return files.map(({ kind, path, target }) => ({
      source: join(folder, path),
      target: isAbsolute(target) ? target : join(TARGET_FOLDERS[kind], target),
    }));
  }

  /** Empties the files of a container that has ended: `docker cp` needs the source of each mount. */
  empty(taskId: TaskId, { Mounts }: Pick<ContainerInspect, "Mounts">): Promise<void> {
    return this.#files.empty(
      taskId,
      (Mounts ?? []).map(({ Source = "" }) => Source),
    );
  }

  /** Releases the files of a task that has ended, even before its container started. */
  async release(taskId: TaskId): Promise<void> {
    await this.#files.empty(taskId, await this.#files.paths(taskId));
  }

  remove(taskId: TaskId): Promise<void> {
    return this.#files.remove(taskId);
  }

  tasks(): Promise<readonly TaskId[]> {
    return this.#files.tasks();
  }
}
