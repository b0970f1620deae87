/** Faults of hosts, engines, networks, disks and managers; see also `cluster/faults.ts`. */
import {
  ENGINE_RESTARTS,
  type Fault,
  fault,
  HARMLESS,
  LEADER_HANGS,
  LEADER_LOST,
  LOSE_ENGINE,
  LOSE_HOST,
} from "../cluster/faults.js";
import type { SimCluster } from "../cluster/sim-cluster.js";
import { pick } from "../pick.js";
import type { SimulatedEngine } from "../simulated-engine.js";

/**
 * Powers off the worker's host.
 * @returns a function that powers it on again
 */
export function cutPower(worker: SimCluster["workers"][number]): () => void {
  worker.kill();
  worker.kernel?.losePower();
  worker.onPowerCut();
  worker.engine.disconnect();
  for (const taskId of worker.engine.present()) worker.engine.end(taskId, 137);
  return () => {
    worker.engine.reconnect();
    worker.start();
  };
}

const MORE: readonly Fault[] = [
  fault("an engine's disk is full", [500, 15_000], (cluster, random) => {
    const { engine } = pick(random, cluster.workers);
    engine.disk = "full";
    return () => {
      engine.disk = "room";
    };
  }),
  fault("a container dies", [1, 2], (cluster, random) => {
    const { engine } = pick(random, cluster.workers);
    const present = engine.present();
    if (present.length > 0) engine.end(pick(random, present), pick(random, [0, 1, 137]));
    return () => undefined;
  }),
  fault("a container becomes unhealthy", [1, 2], (cluster, random) => {
    const { engine } = pick(random, cluster.workers);
    const present = engine.present();
    if (present.length > 0) engine.setHealth(pick(random, present), "unhealthy");
    return () => undefined;
  }),
  fault("a container is removed by hand", [1, 2], (cluster, random) => {
    const { engine } = pick(random, cluster.workers);
    const present = engine.present();
    if (present.length > 0) engine.removeManually(pick(random, present));
    return () => undefined;
  }),
  fault("answers of engines are lost", [1_000, 15_000], (cluster, random) => {
    const { engine } = pick(random, cluster.workers);
    engine.faults = { lostAnswersPerMille: 200, refusalsPerMille: 0 };
    return () => {
      engine.faults = { lostAnswersPerMille: 0, refusalsPerMille: 0 };
    };
  }),
  fault("a host loses power", [2_000, 20_000], (cluster, random) => {
    return cutPower(pick(random, cluster.workers));
  }),
  fault("a host returns with fewer resources", [3_000, 20_000], (cluster, random) => {
    const { engine } = pick(random, cluster.workers);
    const { description } = engine;
    const { GenericResources: generics = [] } = description.Resources ?? {};
    const GenericResources = generics.filter(() => random.below(2) === 0);
    const Resources = { ...description.Resources, NanoCPUs: 2e9, GenericResources };
    restartWith(engine, { ...description, Resources });
    // Half of the time the change is permanent.
    return random.below(2) === 0 ? () => undefined : () => restartWith(engine, description);
  }),
];

function restartWith(engine: SimulatedEngine, description: SimulatedEngine["description"]): void {
  engine.disconnect();
  engine.description = description;
  engine.reconnect();
}

const ALL = [
  ...LOSE_HOST,
  ...HARMLESS,
  ...ENGINE_RESTARTS,
  ...LOSE_ENGINE,
  LEADER_LOST,
  LEADER_HANGS,
];

/** Faults that include the election of a new leader. */
export const ELECTION_FAULTS: ReadonlySet<string> = new Set([LEADER_LOST.name, LEADER_HANGS.name]);

export const FAULTS: Readonly<Record<string, Fault>> = Object.fromEntries(
  [...ALL, ...MORE].map((each) => [each.name, each]),
);
