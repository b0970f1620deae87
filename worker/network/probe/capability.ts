/**
 * Probes at daemon start whether this host supports overlay networks and the ingress, by configuring
 * some in a network namespace that ends with the probe. The result goes into the node's description,
 * so that the scheduler places no task with networks on a host that lacks them.
 */
import { execFile } from "node:child_process";
import { constants } from "node:fs";
import { access, readFile } from "node:fs/promises";
import { delimiter, join } from "node:path";

import {
  assessNetwork,
  NETWORK_PROGRAMS,
  type NetworkCapability,
} from "../core/network-capability.js";
import { TaskRuleset } from "../netlink/task-ruleset.js";
import {
  encryptionProbe,
  type ProbeConfiguration,
  probeConfiguration,
  probeTaskTable,
} from "./core/probe-configuration.js";

/**
 * The limit of each attempt. The probe takes milliseconds, and much longer on a busy host whose
 * kernel loads modules first. Their sum is below the time that systemd allows for the start.
 */
const PROBE_TIMEOUTS_MS = [30_000, 60_000, 120_000];
/** A daemon's PATH often lacks the sbin folders. */
const SYSTEM_FOLDERS = ["/usr/sbin", "/sbin", "/usr/bin", "/bin"];
const SCRIPT = 'printf %s "$1" | ip -batch - && printf %s "$2" | nft -f -';

/** @param path searched for programs, in the form of `PATH` */
export async function probeNetwork(
  path: string,
  timeoutsMs: readonly number[] = PROBE_TIMEOUTS_MS,
): Promise<NetworkCapability> {
  const folders = [...path.split(delimiter).filter((folder) => folder !== ""), ...SYSTEM_FOLDERS];
  const paths = await Promise.all(NETWORK_PROGRAMS.map((name) => findProgram(name, folders)));
  const missingPrograms = NETWORK_PROGRAMS.filter((_name, at) => paths[at] === undefined);
  const refusalOf = (tried: ProbeConfiguration): Promise<string | undefined> =>
    missingPrograms.length > 0 ? Promise.resolve(undefined) : refusalBy(folders, tried, timeoutsMs);
  const [refusal, encryptionRefusal] = await Promise.all([
    refusalOf(probeConfiguration()),
    refusalOf(encryptionProbe()),
  ]);
  return assessNetwork({
    effectiveCapabilities: await effectiveCapabilities(),
    missingPrograms,
    refusal: refusal ?? (missingPrograms.length > 0 ? undefined : await refusalOfTaskRules()),
    encryptionRefusal,
  });
}

async function effectiveCapabilities(): Promise<string | undefined> {
  try {
    const status = await readFile("/proc/self/status", "utf8");
    return /^CapEff:\s*([0-9a-f]+)$/m.exec(status)?.[1];
  } catch {
    return undefined; // not Linux
  }
}

async function findProgram(name: string, folders: readonly string[]): Promise<string | undefined> {
  for (const folder of folders) {
    const path = join(folder, name);
    try {
      await access(path, constants.X_OK);
      return path;
    } catch {
      // not in this folder
    }
  }
  return undefined;
}

/**
 * The error of the first program that failed. A timeout is no refusal, even in the last attempt: it
 * would leave a host that was only busy without networks until skepd restarts.
 */
async function refusalBy(
  folders: readonly string[],
  configuration: ProbeConfiguration,
  timeoutsMs: readonly number[],
): Promise<string | undefined> {
  for (const timeoutMs of timeoutsMs) {
    const outcome = await tryConfiguration(folders, configuration, timeoutMs);
    if (outcome !== "timed-out") return outcome.refusal;
  }
  return undefined;
}

function tryConfiguration(
  folders: readonly string[],
  { links, rules }: ProbeConfiguration,
  timeoutMs: number,
): Promise<"timed-out" | { readonly refusal?: string }> {
  const args = ["--net", "--", "sh", "-c", SCRIPT, "sh", links, rules];
  const env = { PATH: folders.join(delimiter), LC_ALL: "C" };
  return new Promise((resolve) => {
    execFile("unshare", args, { env, timeout: timeoutMs }, (error, _stdout, stderr) => {
      if (error === null) resolve({});
      else if (error.killed === true) resolve("timed-out");
      else {
        const reason = firstLine(stderr) ?? firstLine(error.message);
        resolve({ refusal: reason ?? "no answer" });
      }
    });
  });
}

/** This also fails on a processor for which Skep has no native code. */
async function refusalOfTaskRules(): Promise<string | undefined> {
  try {
    using rules = await TaskRuleset.open({ kind: "new" });
    await rules.change(undefined, probeTaskTable());
    return undefined;
  } catch (error) {
    return `the rules of tasks: ${(error as Error).message}`;
  }
}

/** Strips the position in the input. */
function firstLine(text: string): string | undefined {
  const [line = ""] = text.trim().split("\n");
  return line === "" ? undefined : line.replace(/^\S+: Error: /, "");
}
