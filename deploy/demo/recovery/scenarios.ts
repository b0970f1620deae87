/** What each demonstration does. */
import { availableParallelism } from "node:os";
import { Worker } from "node:worker_threads";

import type { Fault } from "../../../cli/report/core/recording.js";
import { REPLICAS } from "./core/figures.js";
import { CALM_MS, type Experiment, type Scenario } from "./experiment.js";
import { REQUESTS_PER_SECOND } from "./observer.js";

/** The overload lasts twice as long as the silence after which a node counts as down. */
const OVERLOAD_MS = 6_000;
const OVERLOAD_FACTOR = 5;

export const SCENARIOS = {
  failover: (experiment) => loseLeader(experiment, "cut"),
  update: (experiment) => experiment.update(),
  partition: (experiment) => loseLeader(experiment, "partition"),
  overload,
} as const satisfies Record<string, Scenario>;
export type ScenarioName = keyof typeof SCENARIOS;

async function loseLeader(experiment: Experiment, fault: Fault): Promise<void> {
  const { observer } = experiment;
  await experiment.waitUntil("a leader", () => observer.leader !== undefined);
  const { leader = "" } = observer;
  await experiment.inject(fault, leader);
  await experiment.waitUntil("another leader", () => (observer.leader ?? leader) !== leader);
  experiment.print(`${observer.leader ?? ""} leads`);
  await experiment.waitUntilWhole();
  experiment.print(`${REPLICAS} tasks answer on the other hosts`);
  await experiment.sleep(CALM_MS);
  await experiment.repair(leader);
}

async function overload(experiment: Experiment): Promise<void> {
  const end = experiment.begin("overload");
  const loops = Array.from(
    { length: availableParallelism() },
    () => new Worker("for (;;);", { eval: true }),
  );
  experiment.observer.requestsPerSecond = OVERLOAD_FACTOR * REQUESTS_PER_SECOND;
  try {
    await experiment.sleep(OVERLOAD_MS);
  } finally {
    experiment.observer.requestsPerSecond = REQUESTS_PER_SECOND;
    await Promise.all(loops.map((loop) => loop.terminate()));
  }
  end();
}
