/** All mutants that the test suite must detect. */
import { loadDeveloperFiles } from "../../../deploy/developer-files.js";
import { AGENT_MUTANTS } from "./agent-mutants.js";
import { ANONYMOUS_VOLUME_MUTANTS } from "./anonymous-volume-mutants.js";
import { CLUSTER_MUTANTS } from "./cluster-mutants.js";
import { CORE_MUTANTS } from "./core-mutants.js";
import { DEPLOYMENT_MUTANTS } from "./deployment-mutants.js";
import { DISK_MUTANTS } from "./disk-mutants.js";
import { DRIVER_MUTANTS } from "./driver-mutants.js";
import { ELECTION_MUTANTS } from "./election-mutants.js";
import { FENCE_MUTANTS } from "./fence-mutants.js";
import { IMAGE_MUTANTS } from "./image-mutants.js";
import { MANAGERS_MUTANTS } from "./managers-mutants.js";
import { MINIMUM_MUTANTS } from "./minimum-mutants.js";
import type { Mutant } from "./mutant.js";
import { NETWORK_MUTANTS } from "./network-mutants.js";
import { OPERATION_MUTANTS } from "./operation-mutants.js";
import { PROBLEM_MUTANTS } from "./problem-mutants.js";
import { SUCCESSOR_MUTANTS } from "./successor-mutants.js";
import { VERSION_MUTANTS } from "./version-mutants.js";
import { VOLUME_MUTANTS } from "./volume-mutants.js";
import { WATCH_MUTANTS } from "./watch-mutants.js";

const OF_FEATURES = await loadDeveloperFiles<readonly Mutant[]>(
  new URL("..", import.meta.url),
  "mutants",
);

export const MUTANTS: readonly Mutant[] = [
  ...ELECTION_MUTANTS,
  ...CORE_MUTANTS,
  ...DRIVER_MUTANTS,
  ...DISK_MUTANTS,
  ...IMAGE_MUTANTS,
  ...AGENT_MUTANTS,
  ...VERSION_MUTANTS,
  ...CLUSTER_MUTANTS,
  ...MANAGERS_MUTANTS,
  ...NETWORK_MUTANTS,
  ...SUCCESSOR_MUTANTS,
  ...OPERATION_MUTANTS,
  ...VOLUME_MUTANTS,
  ...FENCE_MUTANTS,
  ...ANONYMOUS_VOLUME_MUTANTS,
  ...WATCH_MUTANTS,
  ...MINIMUM_MUTANTS,
  ...DEPLOYMENT_MUTANTS,
  ...PROBLEM_MUTANTS,
  ...Object.values(OF_FEATURES).flat(),
];
