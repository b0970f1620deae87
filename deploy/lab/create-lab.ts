/** Creates a laboratory step by step and logs the duration of each. */
import { chmodSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import type { Clock } from "../../shared/ports/clock.js";
import { callEngine } from "../provision/engine-api.mjs";
import { IMAGE, importImage, packImage } from "../provision/image.mjs";
import { bootHost } from "./boot-host.js";
import { SKEP, SKEPD } from "./built-programs.js";
import { LabCgroups } from "./cgroups.js";
import type { HostDaemons } from "./daemons.js";
import { formCluster, UNTRUSTED } from "./form-cluster.js";
import { startInitProcess } from "./init-processes.js";
import { hostsOf, type LabHost, labName, SWITCH } from "./layout.js";
import { makeSwitch } from "./network.js";
import type { WaitOptions } from "./poll-until.js";
import { provideHostPrograms } from "./provide-programs.js";
import { type LabRecord, scratchFolder, writeRecord } from "./record.js";

/** A step takes a second or two; the rest is for busy machines with many hosts. */
const STEP_TIMEOUT_MS = 120_000;

export interface CreateLabOptions {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly log: (line: string) => void;
}

/** @throws LabError without removing the parts that exist by then. */
export async function createLab(
  dir: string,
  record: LabRecord,
  options: CreateLabOptions,
): Promise<void> {
  const { clock, signal, log } = options;
  const wait: WaitOptions = { clock, signal, timeoutMs: STEP_TIMEOUT_MS };
  const step = async <T>(act: () => Promise<T>, describe: (outcome: T) => string): Promise<T> => {
    const beganMs = clock.nowMs();
    const outcome = await act();
    log(`${((clock.nowMs() - beganMs) / 1000).toFixed(1).padStart(5)} s  ${describe(outcome)}`);
    return outcome;
  };
  const hosts = hostsOf(dir, record.hosts);
  await provideHostPrograms(record, options);
  const names = hosts.map(({ name }) => name).join(", ");
  writePrograms(dir);
  const tar = packImage(scratchFolder(dir));
  tar.catch(() => undefined); // rejections are handled where it is awaited
  const daemons = await step(
    () => makeHosts(dir, record, wait),
    () => `hosts created and connected to the switch: ${names}`,
  );
  await step(
    () => startEngines(hosts, daemons, { tar, wait }),
    (version) => `engines started (Docker ${version}), image ${IMAGE} loaded`,
  );
  await step(
    () => Promise.all([...daemons.values()].map((host) => host.start("skepd", wait))),
    () => "skepd started on all hosts",
  );
  if (record.managers > 0) {
    await step(
      () => formCluster(hosts, record.managers, wait, record.untrusted ? UNTRUSTED : {}),
      () =>
        `cluster formed: ${counted(record.managers, "manager")}, ${counted(hosts.length, "node")} ready`,
    );
  }
  writeRecord(dir, { ...record, made: "whole" });
}

async function makeHosts(
  dir: string,
  { hosts: count, ...settings }: LabRecord,
  wait: WaitOptions,
): Promise<ReadonlyMap<string, HostDaemons>> {
  const cgroups = new LabCgroups(labName(dir));
  cgroups.create(SWITCH);
  cgroups.raiseContainerWeight(count);
  const switchPid = await startInitProcess(dir, SWITCH, cgroups, wait);
  await makeSwitch(switchPid, wait.signal);
  const hosts = hostsOf(dir, count);
  const made = hosts.map(async (host) => {
    const context = { dir, cgroups, switchPid, hosts, settings };
    return [host.name, await bootHost(host, context, wait)] as const;
  });
  return new Map(await Promise.all(made));
}

/** @returns the version of the first engine. */
async function startEngines(
  hosts: readonly LabHost[],
  daemons: ReadonlyMap<string, HostDaemons>,
  { tar, wait }: { readonly tar: Promise<Buffer>; readonly wait: WaitOptions },
): Promise<string> {
  const started = hosts.map(async ({ name, dockerSocket }) => {
    await daemons.get(name)?.start("dockerd", wait);
    await importImage(dockerSocket, await tar);
    const { text } = await callEngine(dockerSocket, { method: "GET", path: "/version" });
    return (JSON.parse(text) as { readonly Version: string }).Version;
  });
  return (await Promise.all(started))[0] ?? "";
}

/**
 * Makes `skep` and `skepd` available on the hosts, whether or not this machine has them installed.
 */
function writePrograms(dir: string): void {
  const folder = join(dir, "bin");
  mkdirSync(folder, { recursive: true });
  for (const [name, program] of Object.entries({ skep: SKEP, skepd: SKEPD })) {
    const path = join(folder, name);
    writeFileSync(path, `#!/bin/sh\nexec '${process.execPath}' '${program}' "$@"\n`);
    chmodSync(path, 0o755);
  }
}

function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}
