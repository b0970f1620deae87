/** The beginning and the end that all runs share: a cluster with its workloads and checks, and its repair. */
import { Administrator } from "./administrator.js";
import { followAdvice } from "./advice.js";
import { CurrentCopies } from "./checks/current-copies.js";
import { leftovers, servicesThatWait } from "./checks/deviations.js";
import { checkOutcomes } from "./checks/outcome-check.js";
import { checkRecoveries } from "./checks/recovery-check.js";
import { checkRetention } from "./checks/retention-check.js";
import { StopCheck } from "./checks/stop-check.js";
import { checkWrites } from "./checks/writes-check.js";
import { type WorkloadName, workloadNameOf, WORKLOADS } from "./workloads.js";
import type { World } from "./world.js";

export interface Scene {
  readonly world: World;
  readonly user: Administrator;
  readonly current: CurrentCopies;
  /** The workloads that have lost a copy with a disk. */
  readonly lost: ReadonlySet<WorkloadName>;
}

/** Longer than any time limit that a fault may have started. */
const CONVERGENCE_MS = 200_000;
const RECONNECT_MS = 5_000;
const POLL_MS = 1_000;

export async function openScene(world: World, workloads: readonly WorkloadName[]): Promise<Scene> {
  const current = new CurrentCopies(world);
  checkWrites(world);
  checkRetention(world);
  checkRecoveries(world, current);
  checkOutcomes(world, current);
  new StopCheck(world);
  const lost = new Set<WorkloadName>();
  world.events.on("diskLost", (_host, copies) =>
    copies.forEach(({ name }) => lost.add(workloadNameOf(name))),
  );
  const user = new Administrator(world);
  await world.cluster.start();
  await user.setUpRepository();
  await user.deploy(workloads.flatMap((name) => WORKLOADS[name].services));
  await world.advance(6_000);
  return { world, user, current, lost };
}

/** Brings all hosts back. Only the volumes that were lost with their disks may need a command then. */
export async function closeScene(scene: Scene): Promise<void> {
  const { user, world } = scene;
  world.log("all hosts return");
  for (const host of world.hosts) {
    const { hasJoined, hasLeft, nodeId } = host.worker;
    if (!hasJoined || hasLeft || world.view.node(nodeId) === undefined) await user.joinAgain(host);
    await user.setAvailability(host, "active");
  }
  await world.advance(RECONNECT_MS);
  await converge(scene);
  // A new task shows whether a volume can still be used, also that of a job that has completed.
  for (const { id } of world.view.services()) await user.forceUpdate(id);
  await world.advance(RECONNECT_MS);
  await converge(scene);
  world.events.emit("settled");
}

async function converge({ lost, user, world }: Scene): Promise<void> {
  const endMs = world.cluster.nowMs + CONVERGENCE_MS;
  const isDone = (): boolean => servicesThatWait(world).length + leftovers(world).length === 0;
  while (world.cluster.nowMs < endMs && world.violation === undefined) {
    if (await world.until(isDone, RECONNECT_MS, POLL_MS)) return;
    const advice = servicesThatWait(world).find((text) => lost.has(workloadNameOf(text)));
    if (advice === undefined) continue;
    await user.removeFormerNodes();
    await followAdvice(world, user, advice);
  }
  const waiting = servicesThatWait(world);
  if (waiting.length > 0) world.report("with all hosts back, everything runs", waiting.join("; "));
  else world.report("nothing is left over", leftovers(world).join("; "));
}
