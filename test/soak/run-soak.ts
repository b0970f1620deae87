/** One soak: it opens the site, runs the storm and the calm under visitors, and judges the result. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { Laboratory } from "../../deploy/lab/laboratory.js";
import { abortable } from "../../shared/async/signals.js";
import { StorageHost } from "../backups/storage-host.js";
import { skepdUnderSystemd } from "../e2e/skepd-under-systemd.js";
import { runCalm } from "./calm.js";
import { FINAL_CHECKS, OBSERVING_CHECKS } from "./checks.js";
import type { Check } from "./checks/check.js";
import type { Evidence } from "./evidence.js";
import { STUCK_MS } from "./limits.js";
import { keepClusterState, keepEvidence, TRANSCRIPT_FILE } from "./logs.js";
import type { PlannedStep } from "./plan.js";
import { LAB_SETTINGS, openSite } from "./site/open-site.js";
import { holdsWithin, LAPTOP, type Site } from "./site/site.js";
import { type Stack, STACKS } from "./site/stacks.js";
import { withVisitors } from "./site/visitors.js";
import { runStorm } from "./storm.js";

export interface Soak {
  readonly steps: readonly PlannedStep[];
  readonly stormMs: number;
  readonly evidence: Evidence;
  /** This folder gets the logs. */
  readonly logs: string;
  readonly signal: AbortSignal;
}

export interface Verdict {
  readonly check: string;
  readonly findings: readonly string[];
}

export async function runSoak(soak: Soak): Promise<Verdict[]> {
  const { evidence, logs, signal } = soak;
  const dir = mkdtempSync(join(tmpdir(), "skep-soak-lab-"));
  try {
    const log = (line: string): void => evidence.note("soak", line);
    const skepd = skepdUnderSystemd(join(dir, "systemd"));
    await using lab = await Laboratory.up({
      dir: join(dir, "lab"),
      ...LAB_SETTINGS,
      skepd,
      log,
      signal,
    });
    await using storage = new StorageHost(lab, LAPTOP);
    try {
      const opened = openSite({ lab, storage, signal }, evidence, join(logs, TRANSCRIPT_FILE));
      return await abortable(
        opened.then((site) => soakSite(site, soak)),
        signal,
      );
    } finally {
      keepEvidence(lab, evidence, logs);
    }
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}

async function soakSite(site: Site, { logs, steps, stormMs }: Soak): Promise<Verdict[]> {
  const watching = new AbortController();
  void site.observer.watch(site.hosts, watching.signal);
  try {
    await withVisitors(site, async () => {
      await Promise.all(STACKS.map((stack) => takeFirstBackup(site, stack)));
      await runStorm(site, steps, stormMs);
      await runCalm(site);
    });
  } finally {
    watching.abort();
  }
  const verdicts = await judge(site, OBSERVING_CHECKS);
  await keepClusterState(site, logs);
  return [...verdicts, ...(await judge(site, FINAL_CHECKS))];
}

/**
 * A backup from the time of the deployment may lack the shop's tables, so it does not count.
 * Skep verifies a first backup by itself, and the storm does not wait for that.
 */
async function takeFirstBackup({ managers, operator }: Site, stack: Stack): Promise<void> {
  const { volume, volumeKey: id } = stack;
  const deployedMs = Date.now();
  const hasBackup = await holdsWithin(STUCK_MS, async () => {
    const { LastBackup, Running } = await managers.read("GET /skep/v1/volumes/:id", { id });
    if (LastBackup !== undefined && Date.parse(LastBackup.Time) > deployedMs) return true;
    // The command is refused if the scheduled backup has just begun.
    if (Running === undefined) await operator.run({ words: ["backup", "run", "--detach", volume] });
    return false;
  });
  if (!hasBackup) throw new Error(`${volume} has got no backup`);
}

async function judge(site: Site, checks: readonly Check[]): Promise<Verdict[]> {
  const verdicts: Verdict[] = [];
  for (const check of checks) {
    const findings = await findingsOf(site, check);
    const [first] = findings;
    const result = first === undefined ? "passed" : `failed: ${first}`;
    site.evidence.note("soak", `the check "${check.name}" has ${result}`);
    verdicts.push({ check: check.name, findings });
  }
  return verdicts;
}

async function findingsOf(site: Site, check: Check): Promise<readonly string[]> {
  try {
    return await check.run(site);
  } catch (error) {
    return [`the check has failed: ${String(error)}`];
  }
}
