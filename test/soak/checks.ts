/** The checks of a soak. They run in this order after the calm, when the visitors have stopped. */
import type { Check } from "./checks/check.js";
import { commands } from "./checks/commands.js";
import { daemons } from "./checks/daemons.js";
import { goodReleases } from "./checks/good-releases.js";
import { healthy } from "./checks/healthy.js";
import { lastingFaults } from "./checks/lasting-faults.js";
import { leftovers } from "./checks/leftovers.js";
import { newestBackup } from "./checks/newest-backup.js";
import { oneRelease } from "./checks/one-release.js";
import { oneWriter } from "./checks/one-writer.js";
import { shortFaults } from "./checks/short-faults.js";
import { standby } from "./checks/standby.js";
import { steps } from "./checks/steps.js";
import { storedData } from "./checks/stored-data.js";
import { takeovers } from "./checks/takeovers.js";
import { visitors } from "./checks/visitors.js";
import { wholeMoments } from "./checks/whole-moments.js";

/** These checks change nothing. */
export const OBSERVING_CHECKS: readonly Check[] = [
  steps,
  healthy,
  storedData,
  takeovers,
  oneWriter,
  standby,
  commands,
  oneRelease,
  goodReleases,
  visitors,
  lastingFaults,
  shortFaults,
];

/** These checks restore and remove the stacks, or judge what was restored, so they follow the collection of the logs. */
export const FINAL_CHECKS: readonly Check[] = [newestBackup, wholeMoments, leftovers, daemons];
