/** How many seeds of each simulation `npm test` runs; the others are in `*.seeds.test.ts`. */

/** Of whole clusters and of Raft groups. */
export const MAIN_SEEDS = 15;

/** For each kind of faults in the simulation of agents. */
export const MAIN_AGENT_SEEDS = 2;
