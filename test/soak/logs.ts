/** Copies what explains a failure out of the laboratory, before that is removed. */
import { copyFileSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import type { Laboratory } from "../../deploy/lab/laboratory.js";
import { type Evidence, TRAFFIC } from "./evidence.js";
import { HOSTS } from "./site/hosts.js";
import type { Site } from "./site/site.js";
import { STACKS } from "./site/stacks.js";
import { timelineOf } from "./timeline.js";

export const TRANSCRIPT_FILE = "commands.txt";
const STARTS_FILE = "starts.json";

export async function keepClusterState(
  { hosts, lab, operator }: Site,
  folder: string,
): Promise<void> {
  const commands = {
    "status.txt": ["status", "--all"],
    "operations.txt": ["operation", "ls", "--all"],
    "volumes.txt": ["volume", "ls"],
    ...Object.fromEntries(
      STACKS.flatMap(({ name }) => [
        [`${name}-history.txt`, ["history", "-p", name]],
        [`${name}-tasks.txt`, ["stack", "ps", "--no-trunc", name]],
        [`${name}.log`, ["stack", "logs", "--timestamps", name]],
      ]),
    ),
  };
  for (const [file, words] of Object.entries(commands)) {
    const { stderr, stdout } = await operator.run({ words, isQuiet: true });
    writeFileSync(join(folder, file), stdout + stderr);
  }
  for (const host of HOSTS) {
    const log = join(lab.host(host).skepData, "fence/renewer.log");
    writeFileSync(join(folder, `${host}-renewer.log`), await hosts.run(host, `cat ${log} || :`));
  }
}

export function keepEvidence(lab: Laboratory, evidence: Evidence, folder: string): void {
  for (const { dockerLog, name, skepLog } of HOSTS.map((host) => lab.host(host)))
    for (const [daemon, log] of Object.entries({ skepd: skepLog, dockerd: dockerLog }))
      if (existsSync(log)) copyFileSync(log, join(folder, `${name}-${daemon}.log`));
  for (const traffic of TRAFFIC) {
    const lines = evidence.requests[traffic].map((request) => `${JSON.stringify(request)}\n`);
    writeFileSync(join(folder, `${traffic}.jsonl`), lines.join(""));
  }
  writeFileSync(join(folder, "timeline.txt"), `${timelineOf(evidence).join("\n")}\n`);
  writeFileSync(join(folder, STARTS_FILE), JSON.stringify(evidence.startsMs));
}

/** @returns undefined if the folder has no logs of a soak */
export function readStarts(folder: string): Evidence["startsMs"] | undefined {
  const path = join(folder, STARTS_FILE);
  return existsSync(path)
    ? (JSON.parse(readFileSync(path, "utf8")) as Evidence["startsMs"])
    : undefined;
}
