/** A user who has lost a volume runs the commands that its waiting task names, until one works. */
import { findNode } from "../../../manager/api/lookup/core/find-object.js";
import type { OperationRequest } from "../../../manager/features/volumes/operations/core/operation-request.js";
import {
  copyToRevertTo,
  volumeToMove,
} from "../../../manager/features/volumes/operations/core/user-requests/choose-volume.js";
import { backupKeyOf } from "../../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { ClusterError } from "../../../shared/errors/cluster-error.js";
import { CLUSTER_BACKUP } from "../../../shared/model/backup.js";
import { newId } from "../../../shared/model/ids.js";
import { VOLUME_SLOT_LABEL } from "../../../shared/model/volumes/local-volumes.js";
import { adviceIn } from "../../setup/advice.js";
import { pick } from "../pick.js";
import type { Administrator } from "./administrator.js";
import { type Workload, type WorkloadName, workloadNameOf, WORKLOADS } from "./workloads.js";
import type { World } from "./world.js";

const RELOCATE =
  /`skep service relocate (?:--from (?<from>\S+) )?--to (?<to>\S+) (?<services>[^`]+)`/;
const CREATE =
  /`docker volume create (?:--label skep.slot=(?<slot>\S+) )?(?<name>\S+)` on (?<host>\w+)/;

/**
 * The workloads that may wait for a choice although all hosts are back: they have lost a copy with its
 * disk, the user has restored a part of their group, or a restored state is older than their empty start.
 * The set grows during the run.
 */
export function workloadsNeedingUser({ events }: World): ReadonlySet<WorkloadName> {
  const names = new Set<WorkloadName>();
  const add = (name: string): void => void names.add(workloadNameOf(name));
  const slots = new Set<string>();
  const emptied = new Set<string>();
  events.on("diskLost", (_host, copies) => copies.forEach(({ name }) => add(name)));
  // The directories of a host that has joined again are on a former node. A relocation leaves named volumes behind.
  events.on("relocated", add);
  for (const [name, workload] of Object.entries<Workload>(WORKLOADS))
    if (workload.hasDirectory) events.on("joined", () => add(name));
  events.on("ended", ({ volumes }, { by, message }) => {
    if (by === "user" && message.includes("also need")) volumes.forEach(add);
  });
  events.on("warned", (key, warning) => {
    if (warning.includes("also need")) add(key);
  });
  events.on("started", ({ copies, service, slot }) => {
    const isEmpty = copies.some(({ content }) => content.writes.length === 0);
    if (isEmpty && slots.has(`${service}.${slot}`)) emptied.add(service);
    slots.add(`${service}.${slot}`);
  });
  events.on("stateRestored", () => emptied.forEach(add));
  return names;
}

export async function followAdvice(
  world: World,
  user: Administrator,
  advice: string,
): Promise<void> {
  world.log(`user: follows the advice: ${advice}`);
  if (advice.includes("`skep backup ls --refresh`")) {
    await user.carryOut({ operation: "list", volumes: [CLUSTER_BACKUP] });
    return;
  }
  const { from, services, to } = RELOCATE.exec(advice)?.groups ?? {};
  if (services !== undefined) {
    const target =
      world.hosts.find(({ name }) => name === to) ?? pick(world.cluster.random, world.hosts);
    await user.relocate(services.split(" "), target, from);
    return;
  }
  const requests = adviceIn(advice).flatMap(({ line }) => requestsOf(world, line));
  for (const request of requests) {
    const ended = await user.carryOut(request);
    if (ended?.result === "completed") return;
  }
  if (!requests.some(({ operation }) => operation === "restore")) createEmpty(world, advice);
}

/** What the API makes of the command. The placeholder NODE stands for each host in turn. */
function requestsOf(world: World, line: string): OperationRequest[] {
  if (line.includes(" NODE "))
    return world.hosts.flatMap(({ name }) => requestsOf(world, line.replace("NODE", name)));
  const { view } = world;
  const words = line.split(" ");
  const flag = (name: string): string | undefined =>
    words.includes(name) ? words[words.indexOf(name) + 1] : undefined;
  const choice = { volume: words.at(-1)!, node: flag("--node"), copy: flag("--copy") };
  try {
    if (line.startsWith("backup restore ")) {
      const target = choice.node && { nodeId: world.host(choice.node).worker.nodeId };
      return [{ operation: "restore", volumes: [backupKeyOf(view, choice.volume)], ...target }];
    }
    if (line.startsWith("volume revert "))
      return [{ operation: "revert", ...copyToRevertTo(view, choice) }];
    if (!line.startsWith("volume move ") || flag("--to") === choice.node) return [];
    const target = findNode(view, flag("--to")!);
    const volumes = [volumeToMove(view, choice, target)];
    return [{ operation: "move", volumes, nodeId: target.id, mayStop: words.includes("--stop") }];
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    world.log(`skep ${line} is refused: ${error.message}`);
    return [];
  }
}

export function createEmpty(world: World, advice: string): void {
  const { host: named, name, slot } = CREATE.exec(advice)?.groups ?? {};
  if (name === undefined) return;
  const free = world.hosts.filter((one) => one.worker.hasJoined && one.find(name) === undefined);
  const host = free.find((one) => one.name === named) ?? free[0];
  if (host === undefined) return;
  const copy = host.create(name, newId(world.cluster.random), {
    ...(slot && { [VOLUME_SLOT_LABEL]: slot }),
  });
  world.events.emit("createdByHand", copy);
  host.worker.hostChanged();
}
