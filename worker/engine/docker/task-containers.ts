/**
 * The containers of this agent's tasks, found by their labels, with the last observation of each.
 * Nothing here is stored: after a restart the engine is asked again.
 */
import { dockerodeOf } from "../../../shared/engine/dockerode-modem.js";
import type { EngineClient } from "../../../shared/engine/engine-client.js";
import type { TaskId } from "../../../shared/model/ids.js";
import type { TaskObservation } from "../core/observation.js";
import type { EngineIdentity } from "../engine.js";
import { ownLabels, taskLabel, taskOf } from "./container-labels.js";
import { hasChanged, type ListedState } from "./container-state.js";

interface ContainerSummary extends ListedState {
  readonly Id: string;
  readonly Labels?: Readonly<Record<string, string>> | null;
}

export class TaskContainers {
  readonly #client: EngineClient;
  readonly #identity: EngineIdentity;
  /** A task that is missing here is looked up by its label. */
  readonly #ids = new Map<TaskId, string>();
  readonly #observed = new Map<TaskId, TaskObservation>();

  constructor(client: EngineClient, identity: EngineIdentity) {
    this.#client = client;
    this.#identity = identity;
  }

  async idOf(taskId: TaskId, signal: AbortSignal): Promise<string | undefined> {
    const known = this.#ids.get(taskId);
    if (known !== undefined) return known;
    const [found] = await this.#list([...ownLabels(this.#identity), taskLabel(taskId)], signal);
    // Otherwise a container that vanished unseen would count as changed for ever.
    if (found === undefined) this.#observed.delete(taskId);
    else this.#ids.set(taskId, found.Id);
    return found?.Id;
  }

  observed(taskId: TaskId, containerId: string, observation: TaskObservation): void {
    this.#ids.set(taskId, containerId);
    this.#observed.set(taskId, observation);
  }

  forget(taskId: TaskId): void {
    this.#ids.delete(taskId);
    this.#observed.delete(taskId);
  }

  /** All tasks that have a container. */
  async tasks(signal: AbortSignal): Promise<readonly TaskId[]> {
    const summaries = await this.#list(ownLabels(this.#identity), signal);
    this.#ids.clear();
    for (const { Id, Labels } of summaries) {
      const taskId = taskOf(Labels, this.#identity);
      if (taskId !== undefined) this.#ids.set(taskId, Id);
    }
    return [...this.#ids.keys()];
  }

  /** The ids of the running containers. */
  async running(signal: AbortSignal): Promise<ReadonlyMap<TaskId, string>> {
    const summaries = await this.#list(ownLabels(this.#identity), signal, "running");
    const ids = new Map<TaskId, string>();
    for (const { Id, Labels } of summaries) {
      const taskId = taskOf(Labels, this.#identity);
      if (taskId !== undefined) ids.set(taskId, Id);
    }
    return ids;
  }

  /** The tasks whose containers differ from their last observation, or are gone. */
  async changedTasks(signal: AbortSignal): Promise<readonly TaskId[]> {
    // A container that is created meanwhile may be missing in the list.
    const known = [...this.#observed.keys()];
    const listed = new Map(
      (await this.#list(ownLabels(this.#identity), signal)).map(
        (container) => [taskOf(container.Labels, this.#identity), container] as const,
      ),
    );
    return known.filter((taskId) => {
      const summary = listed.get(taskId);
      return summary === undefined || hasChanged(this.#observed.get(taskId), summary);
    });
  }

  #list(
    labels: readonly string[],
    signal: AbortSignal,
    which: "all" | "running" = "all",
  ): Promise<readonly ContainerSummary[]> {
    const filters = { label: [...labels] };
    return dockerodeOf(this.#client, signal).listContainers({ all: which === "all", filters });
  }
}
