/**
 * Observes the demo's tasks as process groups. The pid comes from the file in the task's folder;
 * /proc shows whether the process is alive.
 */
import { readdir, readFile, readlink } from "node:fs/promises";
import { join } from "node:path";

import { sendSignal } from "../provision/processes.mjs";
import type { ObservedTask, TaskView } from "./task-view.js";

export class ProcessView implements TaskView {
  readonly #folder: string;

  /**
   * @param folder is the demo's folder. Tasks are in `<daemon>/tasks/<cluster>.<node>/<task>` below
   * it.
   */
  constructor(folder: string) {
    this.#folder = folder;
  }

  async running(): Promise<readonly ObservedTask[]> {
    const tasks = await this.#tasks();
    const alive = await Promise.all(tasks.map(({ handle }) => this.#isAlive(Number(handle))));
    return tasks.filter((_task, index) => alive[index]);
  }

  async count(): Promise<number> {
    return (await this.running()).length;
  }

  kill({ handle }: ObservedTask): Promise<void> {
    sendSignal(-Number(handle), "SIGKILL");
    return Promise.resolve();
  }

  async removeAll(): Promise<void> {
    for (const { handle } of await this.running()) sendSignal(-Number(handle), "SIGKILL");
  }

  async #tasks(): Promise<readonly ObservedTask[]> {
    const found: ObservedTask[] = [];
    for (const daemon of await entriesOf(this.#folder)) {
      const root = join(this.#folder, daemon, "tasks");
      for (const owner of await entriesOf(root)) {
        for (const taskId of await entriesOf(join(root, owner))) {
          const text = await readFile(join(root, owner, taskId, "process"), "utf8").catch(() => "");
          const [pid = ""] = text.split(" ");
          const nodeId = owner.slice(owner.indexOf(".") + 1);
          if (pid !== "") found.push({ taskId, nodeId, handle: pid });
        }
      }
    }
    return found;
  }

  /** The pid may have been reused: on Linux the working directory identifies a task of the demo. */
  async #isAlive(pid: number): Promise<boolean> {
    try {
      process.kill(pid, 0);
      if (process.platform !== "linux") return true;
      return (await readlink(`/proc/${pid}/cwd`)).startsWith(`${this.#folder}/`);
    } catch {
      return false; // exited, or a zombie, which has no working directory
    }
  }
}

async function entriesOf(folder: string): Promise<string[]> {
  try {
    return await readdir(folder);
  } catch {
    return []; // not a folder, or not created yet
  }
}
