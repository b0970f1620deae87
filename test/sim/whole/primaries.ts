/**
 * Services whose tasks elect a primary again and again. A former primary keeps its claim until the next
 * election. On every host without faults, the alias soon leads to the elected task alone.
 */
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import type { ServiceId, TaskId } from "../../../shared/model/ids.js";
import { primaryAlias } from "../../../shared/model/primary-alias.js";
import { isJob, type Service } from "../../../shared/model/service.js";
import { PRIMARY } from "../../../shared/model/settings/table/primary.js";
import type { Task } from "../../../shared/model/task.js";
import { type Random, seededRandom } from "../../../shared/ports/random.js";
import { pick } from "../pick.js";
import type { Check, CheckContext } from "./check-context.js";
import { workingSpec } from "./specs.js";
import { servicesOfUsers, update, type UserRequest } from "./user-requests.js";

export const FIRST_PRIMARY_SEED = 800_000;
const SEEDS = 100_000;
const TERM_MS = 5_000;
/** The interval of the check, a report, and the new network state. */
const FOLLOWED_MS = 2_000;

export function hasPrimaries(seed: number): boolean {
  return seed >= FIRST_PRIMARY_SEED && seed < FIRST_PRIMARY_SEED + SEEDS;
}

export const PRIMARY_REQUESTS: Readonly<Record<string, UserRequest>> = {
  "deploy with a primary": (view, random, atMs) => {
    const services = servicesOfUsers(view).filter(({ frame }) => !isJob(frame));
    const network = view.networkByName("front");
    if (services.length === 0 || network === undefined) return [];
    const withPrimary = (spec: ServiceSpec): ServiceSpec => {
      const { Name = "", TaskTemplate } = workingSpec(spec);
      const { alias, path, port } = PRIMARY.labels;
      const Labels = {
        [path]: "/primary",
        [port]: "80",
        [alias]: pick(random, [Name, `${Name}-rw`]),
      };
      const ContainerSpec = { ...TaskTemplate?.ContainerSpec, Labels };
      return {
        ...spec,
        TaskTemplate: { ...TaskTemplate, ContainerSpec, Networks: [{ Target: network.id }] },
      };
    };
    return [update(view, pick(random, services), withPrimary, atMs)];
  },
};

interface Election {
  readonly elected: TaskId;
  readonly stale: TaskId | undefined;
  readonly atMs: number;
}

export class PrimaryCheck implements Check {
  readonly #context: CheckContext;
  readonly #random: Random;
  readonly #elections = new Map<ServiceId, Election>();
  /** When the service was last updated, or its elected task had a fault. */
  readonly #disturbed = new Map<ServiceId, { readonly version: number; readonly atMs: number }>();

  constructor(context: CheckContext, seed: number) {
    this.#context = context;
    this.#random = seededRandom(`elections ${seed}`);
    for (const { engine } of context.cluster.workers)
      engine.isPrimary = (id) =>
        [...this.#elections.values()].some(({ elected, stale }) => id === elected || id === stale);
  }

  tick(): void {
    const { nowMs, view } = this.#context;
    for (const service of view.services()) {
      const election = this.#elections.get(service.id);
      if (election === undefined || nowMs - election.atMs > TERM_MS) this.#elect(service, election);
      else this.#checkAlias(service, election);
    }
  }

  #elect({ id }: Service, last: Election | undefined): void {
    const { nowMs, view } = this.#context;
    const standbys = view
      .tasksOfService(id)
      .filter((task) => this.#isSound(task) && task.status.role?.claim === "standby");
    // A claim that is still on its way would arrive as the later one.
    const former = last && view.task(last.elected);
    if (
      standbys.length === 0 ||
      (former?.desired === "running" && former.status.role?.claim === "standby")
    )
      return;
    this.#elections.set(id, {
      elected: pick(this.#random, standbys).id,
      stale: last?.elected,
      atMs: nowMs,
    });
  }

  #checkAlias({ frame, id, revision, version }: Service, election: Election): void {
    const { nowMs, view, workers } = this.#context;
    const task = view.task(election.elected);
    const alias = primaryAlias(frame, view.revision(id, revision)?.template);
    const disturbed = this.#disturbed.get(id);
    if (!task || !alias || !this.#isSound(task) || disturbed?.version !== version) {
      this.#disturbed.set(id, { version, atMs: nowMs });
      return;
    }
    if (nowMs - Math.max(election.atMs, disturbed.atMs) < FOLLOWED_MS) return;
    for (const { name, networks, nodeId } of workers) {
      if (this.#context.healthyForMs(nodeId) < FOLLOWED_MS) continue;
      for (const { addresses, networkId } of task.addresses ?? []) {
        const network = networks?.networks.find((one) => one.networkId === networkId);
        if (network?.kind !== "overlay") continue;
        const { backends = [] } = network.services.find((one) => one.name === alias.name) ?? {};
        if (backends.join() === addresses.join()) continue;
        const detail = `on ${name}, ${alias.name} leads to "${backends.join()}", not to ${task.id}`;
        this.#context.reportViolation("the alias leads to the elected task", detail);
      }
    }
  }

  #isSound(task: Task): boolean {
    const context = this.#context;
    return (
      task.desired === "running" &&
      context.runs(task) &&
      context.isReachable(task.nodeId) &&
      context.healthyForMs(task.nodeId!) > 0
    );
  }
}
