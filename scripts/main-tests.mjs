/**
 * What `npm test` runs besides the unit tests: a newcomer gets a result within ten minutes.
 * `npm test -- --all` runs everything.
 */

/** End-to-end tests of the main paths, `test/e2e/NAME.test.ts`. */
export const MAIN_PATHS = [
  "processes", // services without Docker and root
  "docker-cli", // the official command line on the socket of skepd
  "docker-lifecycle", // a service from its creation to its removal, as containers
  "rolling-update", // a new version, and a failed one that is rolled back
  "repair", // containers that were changed or removed by hand
  "lab-networks", // several hosts: names, virtual addresses and published ports
  "manager-crash", // nothing acknowledged is lost
];

/** Seeds of each simulation of whole clusters and of Raft groups; the others are in `*.seeds.test.ts`. */
export const MAIN_SEEDS = 15;

/** The same for each kind of faults in the simulation of agents. */
export const MAIN_AGENT_SEEDS = 2;
