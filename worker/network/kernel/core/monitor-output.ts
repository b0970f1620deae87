/**
 * Compares the output of `ip monitor label` and `bridge monitor` with the desired overlay state.
 * Our own changes appear there too; only a difference hints at drift.
 */
import type { DeviceEntries, OverlayState } from "./parse-overlay.js";

const OURS = /\bskep\d|\bskvx\d/;
/**
 * `NOARP` entries belong to the FDB, which `bridge monitor` reports. `FAILED` precedes a deletion
 * in the next line.
 */
const NEIGHBOUR =
  /^\[NEIGH\](?<gone>Deleted )?(?<key>\S+) dev (?<device>\S+)(?: lladdr (?<value>\S+))?(?<rest>.*)/;
const FORWARDING = /^(?<gone>Deleted )?(?<key>\S+) dev (?<device>\S+) dst (?<value>\S+)/;
/** Whenever a container starts or ends, its port names our bridge, and the bridge recomputes its features. */
const OF_CONTAINER = /^\[LINK\](?:Deleted )?\d+: veth|^\[NEIGH\].*\bdev veth|event FEATURE CHANGE/;
/** IPv4 only, as in the node's description: every container brings link-local IPv6 routes. */
const HOST_ROUTE = /^\[ROUTE\](?=.*\d\.\d)(?!.* table local\b)(?!.*\b(?:skep|skvx)\d)/m;
const HOST_RULE = /^\[RULE\].* to \d/m;
const HOST_ADDRESS = /^\[ADDR\](?=.* scope global\b)(?!.*\b(?:skep|skvx)\d)/m;
/** The host has lost an address. That matters because the tunnels may have used it. */
const LOST_ADDRESS = /^\[ADDR\]Deleted .* scope global\b/m;

/** @param lines of `ip monitor label` */
export function hintsAtHostRoutes(lines: string): boolean {
  return HOST_ROUTE.test(lines) || HOST_RULE.test(lines) || HOST_ADDRESS.test(lines);
}

/**
 * @param lines of `ip monitor label`
 * @param wanted if undefined, every line about our devices is a hint
 */
export function hintsAtLinks(lines: string, wanted: OverlayState | undefined): boolean {
  if (LOST_ADDRESS.test(lines)) return true;
  if (wanted === undefined || !OURS.test(lines)) return OURS.test(lines);
  return lines.split("\n").some((line) => {
    if (!OURS.test(line) || OF_CONTAINER.test(line)) return false;
    const entry = NEIGHBOUR.exec(line)?.groups;
    if (entry === undefined) return true;
    const { gone, rest = "" } = entry;
    const isReportedElsewhere =
      rest.includes("NOARP") || (gone === undefined && rest.includes("FAILED"));
    return !isReportedElsewhere && differs(entry, wanted.neighbours);
  });
}

/** @param lines of `bridge monitor fdb` */
export function hintsAtForwarding(lines: string, wanted: OverlayState | undefined): boolean {
  return lines.split("\n").some((line) => {
    if (!OURS.test(line)) return false;
    const entry = FORWARDING.exec(line)?.groups;
    if (entry === undefined) return false;
    return wanted === undefined || differs(entry, wanted.forwarding);
  });
}

/** Devices without static entries, such as bridges, have neighbours that the kernel manages. */
function differs(
  { gone, key = "", device = "", value }: Readonly<Record<string, string | undefined>>,
  wanted: DeviceEntries,
): boolean {
  const entries = wanted.get(device);
  if (entries === undefined) return false;
  return entries.get(key) !== (gone === undefined ? value : undefined);
}
