/** One autoscaled service on three hosts: the real store, orchestration, autoscaler and checks of updates. */
import { planNetwork } from "../../../manager/api/networks/core/network-changes.js";
import { acceptSpec, updateChange } from "../../../manager/api/services/accept-service.js";
import { Autoscaler } from "../../../manager/features/autoscaling/autoscaler.js";
import { findScalingLimits } from "../../../manager/features/autoscaling/core/scaling-limits.js";
import { servingTasks } from "../../../manager/features/autoscaling/core/serving-tasks.js";
import { runLoops } from "../../../manager/leader/loops/control-loop.js";
import { FEATURES } from "../../../node/features.js";
import { SECOND_NS } from "../../../shared/core/time.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import type { TaskSpec } from "../../../shared/docker-api/task-spec.js";
import { newId, type NodeId } from "../../../shared/model/ids.js";
import { ROUTER_SERVICE } from "../../../shared/model/router.js";
import { replicaCount, type ScalingChange } from "../../../shared/model/scaling.js";
import type { Service } from "../../../shared/model/service.js";
import { sampleNode } from "../../samples/objects.js";
import { World } from "../../scenarios/world.js";
import { testLogger } from "../../setup/bug-watch.js";
import { SERVICE, SimulatedLoad, TARGETS } from "./simulated-load.js";

export const HOSTS = ["n1", "n2", "n3"];
export type Target = keyof typeof TARGETS;

export interface SiteOptions {
  readonly target: Target;
  readonly min?: number;
  readonly max?: number;
  readonly replicas?: number;
  readonly labels?: Readonly<Record<string, string>>;
  readonly template?: TaskSpec;
  readonly seed?: string;
}

export class Site {
  readonly world: World;
  readonly load: SimulatedLoad;
  /** All changes by the autoscaler. The service keeps only the last ones. */
  readonly changes: ScalingChange[] = [];
  #autoscaler!: Autoscaler;
  #term = new AbortController();
  #ended: Promise<void> = Promise.resolve();

  private constructor(world: World) {
    this.world = world;
    this.load = new SimulatedLoad(world.store, world.clock);
    world.store.watch(({ events }) => {
      for (const { after, before, type } of events) {
        if (type !== "service" || after === undefined || before?.version !== after.version)
          continue;
        if (replicaCount(before.frame) !== replicaCount(after.frame))
          this.changes.push(after.scaling!.changes.at(-1)!);
      }
    });
  }

  static async start(options: SiteOptions): Promise<Site> {
    const site = new Site(await World.start(options.seed ?? "scaling"));
    const { world } = site;
    for (const id of HOSTS) {
      const node = sampleNode({ id, nanoCpus: 4e9, networkPlugins: ["overlay"] });
      await world.change({ kind: "create-node", node });
    }
    const ingress = { Name: "ingress", Driver: "overlay", Ingress: true };
    await world.change(planNetwork(world.view, newId(world.random), 0, ingress, []));
    await world.createService({
      Name: ROUTER_SERVICE,
      Labels: { "skep.router": "" },
      Mode: { Global: {} },
      TaskTemplate: { ContainerSpec: { Image: "caddy" } },
    });
    await world.createService(serviceSpec(options));
    site.#lead();
    return site;
  }

  get service(): Service {
    return this.world.service(SERVICE);
  }

  get replicas(): number {
    return replicaCount(this.service.frame);
  }

  get ready(): number {
    return servingTasks(this.world.view, this.service).length;
  }

  get reason(): string | undefined {
    return this.#autoscaler.loadOf(this.service.id)?.reason;
  }

  get findings(): ReturnType<typeof findScalingLimits> {
    const { clock, view } = this.world;
    return findScalingLimits({ view, nowMs: clock.wallMs(), absentManagers: new Map() });
  }

  /** Runs for a time under a constant demand. */
  async run(demand: number, ms: number): Promise<void> {
    this.load.demand = () => demand;
    await this.world.wait(ms);
  }

  /** Writes the spec anew, as a deployment does: with the number of replicas in its file. */
  async deploy(Image: string, labels: Readonly<Record<string, string>> = {}): Promise<void> {
    const { service, world } = this;
    const { template } = world.view.revision(service.id, service.revision)!;
    const spec = {
      ...service.frame,
      Labels: { ...service.frame.Labels, ...labels },
      Mode: { Replicated: { Replicas: 1 } },
      TaskTemplate: { ...template, ContainerSpec: { ...template.ContainerSpec, Image } },
    };
    const planned = { expectedVersion: service.version, atMs: world.clock.wallMs() };
    await world.change(
      updateChange(
        world.view,
        service,
        acceptSpec(spec, { features: FEATURES, random: world.random }),
        planned,
      ),
    );
  }

  async elect(): Promise<void> {
    await this.#stopAutoscaler();
    await this.world.changeLeader();
    this.#lead();
  }

  /** The host is silent for two seconds before it counts as down. */
  async loseHost(name: string): Promise<void> {
    this.load.silentHosts.add(name);
    this.world.hosts.disconnect(name as NodeId);
    await this.world.wait(2_000);
    await this.#observe(name, "down");
  }

  async returnHost(name: string): Promise<void> {
    this.load.silentHosts.delete(name);
    await this.#observe(name, "ready");
    this.world.hosts.reconnect(name as NodeId);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stopAutoscaler();
    await this.world.stop();
  }

  async #observe(name: string, state: "down" | "ready"): Promise<void> {
    const { id: nodeId, status } = this.world.node(name);
    await this.world.change({ kind: "observe-node", nodeId, status: { ...status, state } });
  }

  #lead(): void {
    const { clock, store } = this.world;
    this.#term = new AbortController();
    const context = { store, load: this.load, clock, logger: testLogger };
    this.#autoscaler = new Autoscaler({ ...context, features: FEATURES });
    this.#ended = runLoops([this.#autoscaler], context, this.#term.signal);
  }

  async #stopAutoscaler(): Promise<void> {
    this.#term.abort();
    await this.world.wait(10);
    await this.#ended;
  }
}

function serviceSpec(options: SiteOptions): ServiceSpec {
  const { labels, max = 30, min = 2, replicas = min, target, template } = options;
  const targets = {
    cpu: { "skep.autoscale.cpu": `${TARGETS.cpu}%` },
    requests: { "skep.autoscale.requests": `${TARGETS.requests}`, "skep.route": "web.test:80" },
    cmd: { "skep.autoscale.cmd": "length", "skep.autoscale.per-task": `${TARGETS.cmd}` },
  };
  return {
    Name: SERVICE,
    Labels: {
      "skep.autoscale.min": String(min),
      "skep.autoscale.max": String(max),
      ...targets[target],
      ...labels,
    },
    Mode: { Replicated: { Replicas: replicas } },
    UpdateConfig: { Parallelism: 2, Order: "start-first", FailureAction: "rollback" },
    TaskTemplate: {
      ...template,
      ContainerSpec: {
        Image: "app",
        // A task is ready at its first check, unless its image warms up.
        Healthcheck: {
          Test: ["CMD", "check"],
          Interval: 4 * SECOND_NS,
          StartPeriod: 600 * SECOND_NS,
        },
        ...template?.ContainerSpec,
      },
    },
  };
}
