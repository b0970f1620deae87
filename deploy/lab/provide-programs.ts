/** Downloads and installs what the hosts of a laboratory need in addition to this machine's. */
import { provideDiskTools } from "./data-disk.js";
import { provideFirewall } from "./firewall.js";
import { DEFAULT_SETTINGS, engineOf, type HostSettings } from "./host-settings.js";
import { provideUserlands } from "./userland.js";

/** @throws LabError with its name and the reason, if something is neither cached nor available. */
export async function provideHostPrograms(
  settings: Partial<HostSettings>,
  options: { readonly log: (line: string) => void; readonly signal: AbortSignal },
): Promise<void> {
  const { engine, nft, firewall, data } = { ...DEFAULT_SETTINGS, ...settings };
  const engines = new Set([1, 2].map((number) => engineOf({ number }, engine)));
  for (const release of engines) await provideUserlands({ engine: release, nft }, options);
  await provideFirewall(firewall, options);
  await provideDiskTools(data, options.log);
}
