/** What the services of the simulated stack need: the stack's database, and a database outside the cluster. */
import type { Task } from "../../../shared/model/task.js";
import { CheckContext } from "../whole/check-context.js";
import { imageOf, runningTasks } from "./stack-state.js";
import { DATABASE, MIGRATION } from "./versions.js";

export class ReleaseContext extends CheckContext {
  /** Only the server needs the database outside the cluster. */
  isOutsideDatabaseUp = true;
  /** Whether the worker and the migration exit when they cannot reach the stack's database. */
  crashesWithoutDatabase = false;

  get hasDatabase(): boolean {
    return runningTasks(this, DATABASE).length > 0;
  }

  crashClientsOfDatabase(): void {
    if (!this.crashesWithoutDatabase) return;
    const clients = [MIGRATION, "shop_worker"].flatMap((name) => runningTasks(this, name));
    for (const task of clients.filter((client) => !this.#reachesDatabase(client))) {
      this.log(`${imageOf(this.view, task)} has lost its database`);
      this.worker(task.nodeId)?.engine.end(task.id, 1);
    }
  }

  /** An absent host does not learn the addresses of new tasks, so it cannot answer them. */
  #reachesDatabase(client: Task): boolean {
    return runningTasks(this, DATABASE).some(({ nodeId }) => {
      const host = nodeId && this.view.node(nodeId);
      return host?.status.state === "ready" || client.createdAtMs < (host?.updatedAtMs ?? 0);
    });
  }
}
