/** Firewalls of hosts, active before the engine starts, as after a boot. */
import { provideDebianPackages, unpackedRoot } from "../provision/debian-packages.mjs";
import { commandInHost, type HostContext } from "./host-command.js";
import type { Firewall } from "./host-settings.js";
import { LabError } from "./lab-error.js";
import { runProgram } from "./run-program.js";

const UFW = { name: "ufw", packages: ["ufw"] };

/**
 * What `ufw allow 22/tcp`, `ufw allow 2377/tcp`, `ufw allow 4789/udp` and `ufw enable` do, with
 * ufw's own rules and its boot script, which needs no Python.
 */
const START_UFW = `
  set -e
  root=$1
  mkdir -p /etc/ufw /etc/default
  cp "$root"/usr/share/ufw/iptables/*.rules /etc/ufw/
  cp "$root/etc/ufw/sysctl.conf" /etc/ufw/
  cp "$root/etc/default/ufw" /etc/default/ufw
  sed s/ENABLED=no/ENABLED=yes/ "$root/usr/share/ufw/ufw.conf" > /etc/ufw/ufw.conf
  . "$root/lib/ufw/ufw-init-functions"
  ufw_start
  for rule in "tcp --dport 22" "tcp --dport 2377" "udp --dport 4789"; do
    iptables -A ufw-user-input -p $rule -j ACCEPT
  done
`;

/** @throws LabError with the reason, if the firewall is not cached and cannot be downloaded. */
export async function provideFirewall(
  firewall: Firewall,
  options: { readonly log: (line: string) => void; readonly signal: AbortSignal },
): Promise<void> {
  if (firewall !== "ufw") return;
  try {
    await provideDebianPackages(UFW, options);
  } catch (cause) {
    options.signal.throwIfAborted();
    throw new LabError(`no ufw: ${(cause as Error).message}`, { cause });
  }
}

export async function startFirewall(
  target: HostContext,
  firewall: Firewall,
  signal: AbortSignal,
): Promise<void> {
  if (firewall === "none") return;
  const command =
    firewall === "ufw"
      ? (["sh", "-c", START_UFW, "sh", unpackedRoot(UFW)] as const)
      : (["iptables", "--policy", "FORWARD", "DROP"] as const);
  await runProgram(commandInHost(target, command), { signal });
}

/** Arguments for dockerd: with its own rules it would create `DOCKER-USER`. */
export function dockerFirewallFlags(firewall: Firewall): readonly string[] {
  return firewall === "drop" ? ["--iptables=false", "--ip6tables=false"] : [];
}
