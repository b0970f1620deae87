/**
 * The secrets, configs and registry credentials that tasks need. A node receives those of its own
 * tasks only; secrets and configs once per session and version.
 */
import type { AssignmentSet } from "../../../shared/model/assignment.js";
import type { ConfigId, SecretId } from "../../../shared/model/ids.js";
import type { Config, Secret } from "../../../shared/model/secret.js";
import type { Task } from "../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../shared/model/task-state.js";
import type { StoreView } from "../../store/core/view.js";
import { pullCredentials } from "./pull-credentials.js";

type Dependencies = Pick<AssignmentSet, "secrets" | "configs" | "registryCredentials">;
type Dependency = Secret | Config;

export class SentDependencies {
  /** The version of each secret and config that was sent, by its id. */
  readonly #sent = new Map<string, number>();

  /** What `tasks` need and the session has not sent yet, which then counts as sent. */
  missing(view: StoreView, tasks: readonly Task[]): Dependencies {
    const needed = tasks.filter(
      ({ desired, status }) => shouldRun(desired) && !isTerminal(status.state),
    );
    const { secrets, configs } = dependenciesOf(view, needed);
    const unsent = {
      secrets: this.#unsent(secrets),
      configs: this.#unsent(configs),
      registryCredentials: pullCredentials(view, needed),
    };
    return Object.fromEntries(Object.entries(unsent).filter(([, objects]) => objects.length > 0));
  }

  /**
   * The agent keeps what tasks that should run need, and must get the rest again.
   * @param assigned returns all tasks of the node
   */
  forgetUnneeded(view: StoreView, assigned: () => readonly Task[]): void {
    if (this.#sent.size === 0) return;
    const kept = assigned().filter(({ desired }) => shouldRun(desired));
    const { secrets, configs } = dependenciesOf(view, kept);
    const needed = new Set<string>(
      [...secrets, ...configs].map((dependency) => dependency?.id ?? ""),
    );
    for (const id of this.#sent.keys()) if (!needed.has(id)) this.#sent.delete(id);
  }

  clear(): void {
    this.#sent.clear();
  }

  #unsent<T extends Dependency>(objects: readonly (T | undefined)[]): readonly T[] {
    return objects.filter((object): object is T => {
      if (object === undefined || this.#sent.get(object.id) === object.version) return false;
      this.#sent.set(object.id, object.version);
      return true;
    });
  }
}

interface Found {
  readonly secrets: readonly (Secret | undefined)[];
  readonly configs: readonly (Config | undefined)[];
}

function dependenciesOf(view: StoreView, tasks: readonly Task[]): Found {
  const revisions = new Set(tasks.map((task) => view.revision(task.serviceId, task.revision)));
  const containers = [...revisions].map((revision) => revision?.template.ContainerSpec ?? {});
  return {
    secrets: containers
      .flatMap(({ Secrets: references = [] }) => references)
      .map(({ SecretID: id }) => view.secret(id as SecretId)),
    configs: containers
      .flatMap(({ Configs: references = [] }) => references)
      .map(({ ConfigID: id }) => view.config(id as ConfigId)),
  };
}
