/**
 * Three applications keep their data in volumes with a standby: in MariaDB, in SQLite and as uploads. Their
 * costs are compared with plain volumes. Then visitors place orders while hosts lose their power, and
 * during planned switches.
 *
 * Three managers have all images. Each application gets ten orders per second from a client like
 * that of `survive`; an upload is a file with a row in MariaDB. Hosts, applications and visitors
 * keep two cores busy. A run has 20 cuts and switches 5 GiB, which `--cuts` and `--mib` shorten.
 */
import { tmpdir } from "node:os";
import { join } from "node:path";

import { Laboratory } from "../../deploy/lab/laboratory.js";
import type { Progress, Report } from "../report.js";
import { measureCosts } from "./costs.js";
import { measurePowerCuts } from "./power-cuts.js";
import { Site } from "./site.js";
import { measureSwitches } from "./switches.js";

/** Only a disk of its own loses the unsynced writes in a power cut. */
const HOSTS = { hosts: 3, managers: 3, data: "ext4" } as const;

/** A part whose number is 0 is left out. */
interface Extent {
  readonly cuts: number;
  /** The data that the planned switches take along. */
  readonly sizeMib: number;
}

export async function benchStandby(progress: Progress, { cuts, sizeMib }: Extent): Promise<Report> {
  const dir = join(tmpdir(), `skep-standby-${process.pid}`);
  const dataSize = 10 + Math.ceil(sizeMib / 1024);
  await using lab = await Laboratory.up({ dir, ...HOSTS, dataSize, log: progress });
  const site = await Site.prepare(lab);
  const costs = await measureCosts(site, progress);
  const ofCuts = cuts > 0 ? await measurePowerCuts(site, cuts, progress) : [];
  const ofSwitches = sizeMib > 0 ? await measureSwitches(site, sizeMib, progress) : [];
  return { bench: "standby", figures: [...ofCuts, ...ofSwitches, ...costs] };
}
