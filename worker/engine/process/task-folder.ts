/**
 * The files of one task of the process engine: its launch plan, the identity of its wrapper, the
 * exit code and the newest output. They are the complete state of the task, so that any daemon can
 * adopt it.
 */
import { chown, mkdir, open, readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";

import {
  readFileIfExists,
  readReplaceableJson,
  replaceFile,
} from "../../../shared/durable-file.js";
import type { TaskId } from "../../../shared/model/ids.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { ProcessIdentity } from "../../processes/process-identity.js";
import type { Owner } from "../memory-files.js";
import type { LaunchPlan } from "./core/launch-plan.js";

export interface StoredTask {
  readonly plan: LaunchPlan;
  readonly owner?: Owner;
  /** The file in memory that has the variables with secrets, which the plan lacks. */
  readonly secretVariablesPath?: string;
}

/** Default working directory of a task. */
export const WORK_DIR = "work";

export class TaskFolder {
  readonly path: string;
  readonly #logger: Logger | undefined;

  constructor(root: string, taskId: TaskId, logger?: Logger) {
    this.path = join(root, taskId);
    this.#logger = logger;
  }

  get #workDir(): string {
    return join(this.path, WORK_DIR);
  }

  get outputPath(): string {
    return join(this.path, "output.log");
  }

  async create(task: StoredTask): Promise<void> {
    await mkdir(this.#workDir, { recursive: true, mode: 0o755 });
    if (task.owner !== undefined) {
      // The wrapper runs as that user and writes to this folder.
      await chown(this.path, task.owner.uid, task.owner.gid);
      await chown(this.#workDir, task.owner.uid, task.owner.gid);
    }
    await replaceFile(join(this.path, "task.json"), JSON.stringify(task), "soon");
  }

  /** @returns undefined where the task was never prepared, or was lost in a power failure. */
  readTask(): Promise<StoredTask | undefined> {
    return readReplaceableJson(join(this.path, "task.json"), this.#logger);
  }

  /** @returns undefined before the wrapper has written its identity. */
  async readIdentity(): Promise<ProcessIdentity | undefined> {
    const text = await readFileIfExists(join(this.path, "process"));
    const [pid, started] = (text ?? "").trim().split(" ");
    if (pid === undefined || started === undefined) return undefined;
    return { pid: Number(pid), started };
  }

  /** Whether the command has started, so that a signal to its group reaches it. */
  async hasStarted(): Promise<boolean> {
    return (await readFileIfExists(join(this.path, "begun"))) !== undefined;
  }

  /**
   * @returns undefined while the command runs, or if its wrapper was killed before it could write
   *   the exit code.
   */
  async readExitCode(): Promise<number | undefined> {
    const text = (await readFileIfExists(join(this.path, "exit")))?.trim() ?? "";
    return text === "" ? undefined : Number(text);
  }

  async writeExitCode(exitCode: number): Promise<void> {
    await writeFile(join(this.path, "exit"), `${exitCode}\n`);
  }

  /** @returns a file handle in append mode; the caller closes it. */
  openOutput(): ReturnType<typeof open> {
    return open(this.outputPath, "a", 0o600);
  }

  async remove(): Promise<void> {
    await rm(this.path, { recursive: true, force: true });
  }
}

export async function listTaskFolders(root: string): Promise<TaskId[]> {
  try {
    return (await readdir(root)) as TaskId[];
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw cause;
  }
}
