/** Boots a single host: namespaces, network, file systems, programs and firewall. */
import { MIB } from "../../shared/core/bytes.js";
import type { LabCgroups } from "./cgroups.js";
import { HostDaemons } from "./daemons.js";
import { mountDataDisk } from "./data-disk.js";
import { startFirewall } from "./firewall.js";
import { engineOf, type HostSettings } from "./host-settings.js";
import { startInitProcess } from "./init-processes.js";
import type { LabHost } from "./layout.js";
import { connectHost } from "./network.js";
import type { WaitOptions } from "./poll-until.js";
import { setUpHost } from "./set-up-host.js";
import { replacePrograms } from "./userland.js";

export interface BootContext {
  readonly dir: string;
  readonly cgroups: LabCgroups;
  readonly switchPid: number;
  /** All hosts of the laboratory, for `/etc/hosts`. */
  readonly hosts: readonly LabHost[];
  readonly settings: HostSettings;
}

/** Resolves once the host is connected to the switch. Its daemons are not started yet. */
export async function bootHost(
  host: LabHost,
  { dir, cgroups, switchPid, hosts, settings }: BootContext,
  wait: WaitOptions,
): Promise<HostDaemons> {
  cgroups.create(host.name);
  if (settings.memory > 0) cgroups.limit(host.name, settings.memory * MIB);
  if (settings.hasEngineWeight) cgroups.raiseEngineWeight(host.name);
  const pid = await startInitProcess(dir, host.name, cgroups, wait);
  const target = { host: host.name, pid, cgroups };
  await connectHost(switchPid, host, pid, wait.signal);
  await setUpHost(host, hosts, target, wait.signal);
  await mountDataDisk(host, target, settings, wait.signal);
  const programs = { engine: engineOf(host, settings.engine), nft: settings.nft };
  await replacePrograms(target, programs, wait.signal);
  await startFirewall(target, settings.firewall, wait.signal);
  return new HostDaemons(host, target, settings);
}
