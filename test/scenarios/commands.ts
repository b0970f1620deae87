/** The commands of the transcripts, and their output. */
import { planPromotion } from "../../manager/api/services/core/canary-changes.js";
import { planRebalanceRequest } from "../../manager/api/services/core/rebalance-request.js";
import { planDrain } from "../../manager/features/drain/core/drain-change.js";
import type { Change } from "../../manager/store/core/change.js";
import { parseGenericResources } from "../../node/config/generic-resources.js";
import type { RebalanceConfig, SwarmSpec } from "../../shared/docker-api/swarm-spec.js";
import type { NodeId, ServiceId } from "../../shared/model/ids.js";
import type { Availability, NodeState } from "../../shared/model/node.js";
import { sampleNode } from "../samples/objects.js";
import { sampleTraffic } from "../samples/traffic.js";
import { editCluster } from "./cluster-options.js";
import { describePlan, explainServiceOf, explainTaskOf } from "./describe-dry-run.js";
import {
  describeHistory,
  describeRebalance,
  describeUpdate,
  describeWorld,
} from "./describe-world.js";
import { milliseconds, nanoseconds } from "./durations.js";
import { editSpec, editTemplate } from "./service-options.js";
import type { World } from "./world.js";

type Command = (world: World, args: Arguments) => Promise<string | undefined>;

/** Only `wait` and commands that query something have output. */
const COMMANDS: Readonly<Record<string, Command>> = {
  /** nodes 3: n1, n2 and n3, ready and active */
  nodes: async (world, { words: [count = "1"] }) => {
    for (let i = 1; i <= Number(count); i++) await addNode(world, `n${i}`, {});
    return undefined;
  },
  /** node n4 zone=east cpus=2 arch=arm64 generic=gpu=A,gpu=B,ssd=4 */
  node: (world, { words: [id = ""], options }) => addNode(world, id, options),
  /** create web replicas=3 image=crash … */
  create: async (world, { words: [name = ""], options }) => {
    await world.createService(editSpec({ Name: name }, options));
    world.recordNames();
    return undefined;
  },
  /** update web image=v2 … */
  update: async (world, { words: [name = ""], options }) => {
    await world.updateService(name, (spec) => editSpec(spec, options));
    return undefined;
  },
  /** rerun job: as `service update --force` */
  rerun: async (world, { words: [name = ""] }) => {
    await world.updateService(name, (spec) =>
      editTemplate(spec, { ForceUpdate: (spec.TaskTemplate?.ForceUpdate ?? 0) + 1 }),
    );
    return undefined;
  },
  /**
   * Restores the spec before the last change, as `docker service rollback`; with to=3 that revision
   */
  rollback: async (world, { words: [name = ""], options: { to } }) => {
    await world.rollBack(name, to === undefined ? undefined : Number(to));
    return undefined;
  },
  /** promote web; a rollback is what aborts canaries */
  promote: async (world, { words: [name = ""] }) => {
    const service = world.service(name);
    await world.change(planPromotion(service, service.version, world.clock.wallMs()));
    return undefined;
  },
  /** traffic web n1 1=0/90 2=3/10: this router's errors and requests so far, by revision */
  traffic: async (world, { words: [name = "", router = ""], options }) => {
    const counted = Object.entries(options).map(([revision, counts]) => {
      const [errors = 0, requests = 0] = counts.split("/").map(Number);
      return sampleTraffic(world.service(name).id, Number(revision), { errors, requests });
    });
    world.report(router as NodeId, counted);
    return undefined;
  },
  /** revisions web: as `skep service history` */
  revisions: async (world, { words: [name = ""] }) => describeHistory(world, name),
  /** rebalance web: as `skep service rebalance`; rebalance web status: its progress */
  rebalance: async (world, { words: [name = "", option] }) => {
    if (option === "status") return describeRebalance(world, name);
    await world.change(planRebalanceRequest(world.service(name), world.clock.wallMs()));
    return undefined;
  },
  /** rebalancing when=on-return parallelism=2 cool-down=30s: cluster settings */
  rebalancing: async (world, { options }) => {
    await world.change({ kind: "update-cluster", spec: rebalancing(options) });
    return undefined;
  },
  /** The service's update status, with the task's name instead of its id. */
  status: async (world, { words: [name = ""] }) => describeUpdate(world, name),
  scale: async (world, { words: [name = "", replicas = ""] }) => {
    await world.updateService(name, (spec) => editSpec(spec, { replicas }));
    return undefined;
  },
  remove: async (world, { words: [name = ""] }) => {
    await world.change({ kind: "remove-service", serviceId: world.service(name).id });
    return undefined;
  },
  /** wait 5s, or wait 5s web.1 to show one slot only */
  wait: async (world, { words: [time = "0s", ...slotNames] }) => {
    await world.wait(milliseconds(time));
    return describeWorld(world, slotNames);
  },
  /** fail web.1: its container ends with exit code 1 */
  fail: (world, { words: [slotName = ""] }) => endTask(world, slotName, 1),
  finish: (world, { words: [slotName = ""] }) => endTask(world, slotName, 0),
  /** fail-check web.1: its health check fails from now on; pass-check web.1: it passes again */
  "fail-check": async (world, { words: [slotName = ""] }) => {
    world.hosts.setHealth(world.taskAt(slotName).id, "unhealthy");
    return undefined;
  },
  "pass-check": async (world, { words: [slotName = ""] }) => {
    world.hosts.setHealth(world.taskAt(slotName).id, "healthy");
    return undefined;
  },
  /** close-port web.1: it no longer listens; open-port web.1: it listens again */
  "close-port": async (world, { words: [slotName = ""] }) => {
    world.hosts.probes.closed.add(world.taskAt(slotName).id);
    return undefined;
  },
  "open-port": async (world, { words: [slotName = ""] }) => {
    world.hosts.probes.closed.delete(world.taskAt(slotName).id);
    return undefined;
  },
  /** primary db.1: its task claims the role */
  primary: async (world, { words: [slotName = ""] }) => {
    const { id: taskId, status } = world.taskAt(slotName);
    await world.change({
      kind: "observe-task",
      taskId,
      status: { ...status, role: { claim: "primary" } },
    });
    return undefined;
  },
  /** drain n1, or drain n1 deadline=30s */
  drain: async (world, { words: [id = ""], options: { deadline } }) => {
    const drain = deadline === undefined ? {} : { Within: nanoseconds(deadline) };
    await world.change(planDrain(world.node(id), drain, world.clock.wallMs()));
    return undefined;
  },
  pause: (world, { words: [id = ""] }) => setAvailability(world, id, "pause"),
  activate: (world, { words: [id = ""] }) => setAvailability(world, id, "active"),
  /** label n1 zone=west */
  label: async (world, { words: [id = ""], options }) => {
    const { spec } = world.node(id);
    await world.change({
      kind: "update-node",
      nodeId: id as NodeId,
      spec: { ...spec, Labels: { ...spec.Labels, ...options } },
    });
    return undefined;
  },
  /** The node is unreachable and marked down; its containers keep running. */
  down: async (world, { words: [id = ""] }) => {
    world.hosts.disconnect(id as NodeId);
    return setState(world, id, "down");
  },
  /** The node is unreachable, but not marked down yet; `up` ends this. */
  hang: (world, { words: [id = ""] }) => {
    world.hosts.disconnect(id as NodeId);
    return Promise.resolve(undefined);
  },
  /**
   * The agent's session has ended, or its engine does not respond: tasks stay, and no new ones are
   * placed.
   */
  disconnect: (world, { words: [id = ""] }) => setState(world, id, "disconnected"),
  up: async (world, { words: [id = ""] }) => {
    await setState(world, id, "ready");
    world.hosts.reconnect(id as NodeId);
    return undefined;
  },
  /** Removes the node from the cluster. */
  "remove-node": async (world, { words: [id = ""] }) => {
    world.hosts.disconnect(id as NodeId);
    await world.change({ kind: "remove-node", nodeId: id as NodeId });
    return undefined;
  },
  /** resize n1 cpus=1 generic=gpu=A: the node returns with other resources */
  resize: async (world, { words: [id = ""], options }) => {
    const { status, description } = world.node(id);
    const { cpus, generic } = options;
    const Resources = {
      ...description?.Resources,
      ...(cpus !== undefined && { NanoCPUs: Number(cpus) * 1e9 }),
      ...(generic !== undefined && { GenericResources: parseGenericResources([generic]) }),
    };
    await world.change({
      kind: "observe-node",
      nodeId: id as NodeId,
      status,
      description: { ...description, Resources },
    });
    return undefined;
  },
  /** volumes n1 data=db.1: the node reports these volumes from now on, and those of its new tasks */
  volumes: async (world, { words: [id = ""], options: Volumes }) => {
    const { status, description } = world.node(id);
    const nodeId = id as NodeId;
    const reported = { ...description, Volumes };
    await world.change({ kind: "observe-node", nodeId, status, description: reported });
    return undefined;
  },
  /** strategy binpack */
  strategy: async (world, { words: [name = ""] }) => {
    const PlacementStrategy = name as "spread" | "binpack";
    await world.change({ kind: "update-cluster", spec: { Orchestration: { PlacementStrategy } } });
    return undefined;
  },
  /** As `skep service plan create`, with the options of `create`. */
  "plan-create": async (world, { words: [name = ""], options }) => {
    const change = world.createChange(editSpec({ Name: name }, options), "planned" as ServiceId);
    return describePlan(world, change);
  },
  "plan-update": async (world, { words: [name = ""], options }) =>
    describePlan(
      world,
      world.updateChange(name, (spec) => editSpec(spec, options)),
    ),
  /** explain web: as `skep service explain`; explain web.1: as `skep task explain` of the task there */
  explain: async (world, { words: [slotName = ""] }) =>
    slotName.includes(".")
      ? explainTaskOf(world, world.latestAt(slotName))
      : explainServiceOf(world, slotName),
  "lose-proposals": async (world) => {
    world.loseProposals();
    return undefined;
  },
  /** settings orphan-after=1h: as `skep swarm update` */
  settings: async (world, { options }) => {
    const spec = editCluster(world.view.cluster()?.spec ?? {}, options);
    await world.change({ kind: "update-cluster", spec });
    return undefined;
  },
  /** history 2: tasks to keep per slot */
  history: async (world, { words: [limit = ""] }) => {
    const spec = { Orchestration: { TaskHistoryRetentionLimit: Number(limit) } };
    await world.change({ kind: "update-cluster", spec });
    return undefined;
  },
  "change-leader": async (world) => {
    await world.changeLeader();
    return undefined;
  },
};

export interface Arguments {
  readonly words: readonly string[];
  readonly options: Readonly<Record<string, string>>;
}

export async function runCommand(world: World, line: string): Promise<string> {
  const [verb = "", ...rest] = line.split(/\s+/);
  const command = COMMANDS[verb];
  if (command === undefined) throw new Error(`unknown command: ${verb}`);
  return (await command(world, argumentsOf(rest))) ?? "";
}

/** The change that `update web …` would make. */
export function parseUpdate(world: World, line: string): Change {
  const { options } = argumentsOf(line.split(/\s+/));
  return world.updateChange("web", (spec) => editSpec(spec, options));
}

function argumentsOf(args: readonly string[]): Arguments {
  return {
    words: args.filter((word) => !word.includes("=")),
    options: Object.fromEntries(
      args.filter((word) => word.includes("=")).map((word) => splitOnce(word, "=")),
    ),
  };
}

function splitOnce(word: string, separator: string): [string, string] {
  const at = word.indexOf(separator);
  return [word.slice(0, at), word.slice(at + 1)];
}

async function addNode(
  world: World,
  id: string,
  { cpus, memory, generic, arch, ...labels }: Arguments["options"],
): Promise<undefined> {
  const node = sampleNode({
    id,
    labels,
    ...(arch !== undefined && { architecture: arch }),
    ...(generic !== undefined && { generics: parseGenericResources([generic]) }),
    ...(cpus === undefined ? {} : { nanoCpus: Number(cpus) * 1e9 }),
    ...(memory === undefined ? {} : { memoryBytes: Number(memory) * 2 ** 20 }),
  });
  await world.change({ kind: "create-node", node });
  return undefined;
}

async function setAvailability(
  world: World,
  id: string,
  availability: Availability,
): Promise<undefined> {
  const spec = { ...world.node(id).spec, Availability: availability };
  await world.change({ kind: "update-node", nodeId: id as NodeId, spec });
  return undefined;
}

async function setState(world: World, id: string, state: NodeState): Promise<undefined> {
  const status = { ...world.node(id).status, state };
  await world.change({ kind: "observe-node", nodeId: id as NodeId, status });
  return undefined;
}

async function endTask(world: World, slotName: string, exitCode: number): Promise<undefined> {
  const ended = world.hosts.end(world.taskAt(slotName).id, exitCode);
  await world.wait(10);
  await ended;
  return undefined;
}

function rebalancing(options: Arguments["options"]): SwarmSpec {
  const { when, parallelism, "cool-down": coolDown } = options;
  const Rebalance: RebalanceConfig = {
    ...(when !== undefined && { When: when as NonNullable<RebalanceConfig["When"]> }),
    ...(parallelism !== undefined && { Parallelism: Number(parallelism) }),
    ...(coolDown !== undefined && { CoolDown: nanoseconds(coolDown) }),
  };
  return { Orchestration: { Rebalance } };
}
