/** Lists what the hosts have for tasks, to compare it with what they had before. */
import { readdirSync, readlinkSync } from "node:fs";
import { join } from "node:path";

import { commandInNetworkOf } from "../../../deploy/lab/host-command.js";
import type { Laboratory } from "../../../deploy/lab/laboratory.js";
import { runProgram } from "../../../deploy/lab/run-program.js";
import { childrenOf, processes } from "../../../deploy/provision/processes.mjs";
import { DEVICE_LINKS } from "../../../worker/engine/core/pooled-options.js";
import { SHELLS_MAX } from "../../../worker/network/kernel/program-runner.js";
import { hostInventory } from "../../e2e/cluster/leftovers.js";
import { DEFAULT_FOLDER as TEST_ENGINE } from "../../setup/engine.mjs";
import { HOSTS } from "./hosts.js";
import type { HostsContent } from "./site.js";

const PIPES_OF_SHELL = 3;

/**
 * The engine keeps the mount of its default network namespace from its first use on.
 * A host inherits the machine's mounts at each boot, and other tests may have started their engine since.
 */
const ADDRESSES_AND_MOUNTS = `
  ip -o -4 address | awk '{ print "address", $4, "on", $2 }'
  awk '$2 != "/run/docker/netns/default" && index($2, "${TEST_ENGINE}/") != 1 { print "mount", $2 }' /proc/self/mounts`;

/** The argument is the data directory of `skepd`. The snapshots are in the pool's file. */
const POOL_AND_RENEWER = `
  find "$1/pool" "$1/fence" ${DEVICE_LINKS} ! -type d -printf 'file %p\\n' 2>/dev/null || :
  grep --files-with-matches --no-messages 'renewer-mai[n]' /proc/[0-9]*/cmdline | sed 's/^/renewer /'`;

export async function readHostsContent(lab: Laboratory): Promise<HostsContent> {
  const more = HOSTS.map(async (host) => {
    const script = ADDRESSES_AND_MOUNTS + POOL_AND_RENEWER;
    const { stdout } = await lab.exec(host, ["sh", "-ec", script, "sh", lab.host(host).skepData]);
    return stdout.split("\n").map((line) => `${host}: ${line}`);
  });
  const lines = await Promise.all([hostInventory(lab), loopDevicesOf(lab), ...more]);
  const descriptors = HOSTS.map((host) => [host, countDescriptors(daemonOf(lab, host))] as const);
  return { inventory: lines.flat(), descriptors: new Map(descriptors) };
}

/** All hosts share the machine's loop devices, and a disk gets another one at each boot. */
async function loopDevicesOf(lab: Laboratory): Promise<string[]> {
  const files = await runProgram(["losetup", "--noheadings", "--raw", "--output=BACK-FILE"]);
  return files
    .split("\n")
    .filter((file) => file.includes(lab.dir))
    .map((file) => `the loop device of ${file}`);
}

/** `skepd` keeps a shell open for each program that it has run at once, up to a limit (`program-runner.ts`). */
function countDescriptors(pid: number): number {
  const shells = processes(childrenOf(pid)).filter(({ argv }) => argv[0] === "sh");
  return openFilesOf(pid).length - PIPES_OF_SHELL * Math.min(shells.length, SHELLS_MAX);
}

/** What each file descriptor of a process has open, such as a path or `socket:[123]`. */
function openFilesOf(pid: number): string[] {
  const folder = `/proc/${pid}/fd`;
  const targets = readdirSync(folder).flatMap((descriptor) => {
    try {
      return [readlinkSync(join(folder, descriptor))];
    } catch (error) {
      // The process has closed it meanwhile.
      if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
      throw error;
    }
  });
  // Once connections have queued, `skepd` keeps 63 copies of its listening socket (`tcp-listener.ts`).
  return targets.filter(
    (target, index) => !target.startsWith("socket:") || targets.indexOf(target) === index,
  );
}

/** The files of a host's `skepd`, and its sockets as `ss` lists them. */
export async function describeOpenFiles(lab: Laboratory, host: string): Promise<string[]> {
  const pid = daemonOf(lab, host);
  const listed = await runProgram(commandInNetworkOf(pid, ["ss", "-Hanp"]));
  const sockets = listed
    .split("\n")
    .filter((line) => line.includes(`pid=${pid},`))
    .map((line) => line.replace(/users:.*/, "").replaceAll(/ +/g, " "));
  return [...openFilesOf(pid).filter((target) => !target.startsWith("socket:")), ...sockets];
}

function daemonOf(lab: Laboratory, host: string): number {
  const pid = lab.daemonsOf(host).pidOf("skepd");
  if (pid === undefined) throw new Error(`skepd on ${host} is not running`);
  return pid;
}
