/** The beginning and the end that all runs share: a cluster with its workloads and checks, and its repair. */
import { runningOperations } from "../../../manager/leader/operations/core/read-operations.js";
import { isBackupHelper } from "../../../shared/model/backup.js";
import { pick } from "../pick.js";
import { Administrator } from "./administrator.js";
import { followAdvice, workloadsNeedingUser } from "./advice.js";
import { CurrentCopies } from "./checks/current-copies.js";
import { leftovers, servicesThatWait } from "./checks/deviations.js";
import { checkDirectories } from "./checks/directory-check.js";
import { checkDistributed } from "./checks/distributed-check.js";
import { checkKeys } from "./checks/key-check.js";
import { checkMembers } from "./checks/member-check.js";
import { checkMinimums } from "./checks/minimum-check.js";
import { checkMoments } from "./checks/moment-check.js";
import { checkOutcomes } from "./checks/outcome-check.js";
import { checkRecoveries } from "./checks/recovery-check.js";
import { checkRetention } from "./checks/retention-check.js";
import { StopCheck } from "./checks/stop-check.js";
import { checkVerifications } from "./checks/verification-check.js";
import { checkWrites } from "./checks/writes-check.js";
import type { VolumeHost } from "./volume-host.js";
import { type WorkloadName, workloadNameOf, workloadOf, WORKLOADS } from "./workloads.js";
import type { World } from "./world.js";

export interface Scene {
  readonly world: World;
  readonly user: Administrator;
  readonly current: CurrentCopies;
  readonly needingUser: ReadonlySet<WorkloadName>;
}

/** Longer than any time limit that a fault may have started. */
const CONVERGENCE_MS = 200_000;
const RECONNECT_MS = 5_000;
const POLL_MS = 1_000;

/** @param spared hosts that get no task of the deployment */
export async function openScene(
  world: World,
  workloads: readonly WorkloadName[],
  spared: readonly VolumeHost[] = [],
): Promise<Scene> {
  const current = new CurrentCopies(world);
  checkWrites(world);
  checkDirectories(world);
  checkMinimums(world);
  checkMoments(world);
  checkRetention(world);
  checkKeys(world);
  checkVerifications(world);
  checkRecoveries(world, current);
  checkOutcomes(world, current);
  for (const name of workloads) {
    checkDistributed(world, name);
    checkMembers(world, name);
  }
  new StopCheck(world);
  const needingUser = workloadsNeedingUser(world);
  const user = new Administrator(world);
  await world.cluster.start();
  await user.setUpRepository();
  if (workloads.some((name) => workloadOf(name).hasStandby)) await user.createNetwork();
  for (const host of spared) await user.setAvailability(host, "pause");
  await user.deploy(workloads.flatMap((name) => WORKLOADS[name].services));
  await world.advance(6_000);
  for (const host of spared) await user.setAvailability(host, "active");
  return { world, user, current, needingUser };
}

/** Brings all hosts back. Everything must then run, and only the workloads of `needingUser` get a command. */
export async function closeScene(scene: Scene): Promise<void> {
  const { user, world } = scene;
  // A drain that ended later would take its host away again.
  if (
    !(await world.until(() => runningOperations(world.view, "drain").length === 0, CONVERGENCE_MS))
  )
    world.report("every drain ends", "a drain is still running");
  world.log("all hosts return");
  for (const host of world.hosts) {
    const { hasJoined, hasLeft, nodeId } = host.worker;
    if (!hasJoined || hasLeft || world.view.node(nodeId) === undefined) await user.joinAgain(host);
    await user.setAvailability(host, "active");
  }
  await world.advance(RECONNECT_MS);
  await converge(scene, new Set());
  await user.removeRestoredCopies();
  // A new task shows whether a volume can still be used, also that of a job that has completed.
  const services = world.view.services().filter(({ frame }) => !isBackupHelper(frame));
  const unstarted = new Set<string>(services.map(({ id }) => id));
  world.events.on("started", ({ service }) => unstarted.delete(service));
  for (const { id } of services) await user.forceUpdate(id);
  await world.advance(RECONNECT_MS);
  await converge(scene, unstarted);
  world.events.emit("settled");
}

/** Schedules go on, so the report describes the moment with the fewest deviations. */
async function converge(
  { needingUser, user, world }: Scene,
  unstarted: ReadonlySet<string>,
): Promise<void> {
  const endMs = world.cluster.nowMs + CONVERGENCE_MS;
  let best = { count: Infinity, property: "", detail: "" };
  const isDone = (): boolean => {
    const waiting = [
      ...servicesThatWait(world),
      ...[...unstarted].map((id) => `${id}: no new task has started`),
    ];
    const all = [...waiting, ...leftovers(world)];
    const property =
      waiting.length > 0 ? "with all hosts back, everything runs" : "nothing is left over";
    if (all.length <= best.count) best = { count: all.length, property, detail: all.join("; ") };
    return all.length === 0;
  };
  while (world.cluster.nowMs < endMs && world.violation === undefined) {
    if (await world.until(isDone, RECONNECT_MS, POLL_MS)) return;
    const reasons = servicesThatWait(world).filter((text) => needingUser.has(workloadNameOf(text)));
    if (reasons.length === 0) continue;
    await user.removeFormerNodes();
    await followAdvice(world, user, pick(world.cluster.random, reasons));
  }
  world.report(best.property, best.detail);
}
