/** The age of a moment, across restarts of `skepd` and of the host. In doubt a moment is older. */
import { DAY_MS } from "../../../../shared/core/time.js";

export interface HostTime {
  readonly bootId: string;
  /** The time since the host has booted, which nobody can set. */
  readonly uptimeMs: number;
  readonly wallMs: number;
}

/** If the wall clock was set back across a reboot, the host counts as having been off for this long. */
const UNKNOWN_DOWNTIME_MS = DAY_MS;

export function ageMs(began: HostTime, now: HostTime): number {
  const byWallMs = now.wallMs - began.wallMs;
  // The uptime stands still while a virtual machine is paused.
  if (began.bootId === now.bootId) return Math.max(now.uptimeMs - began.uptimeMs, byWallMs);
  return byWallMs >= now.uptimeMs ? byWallMs : now.uptimeMs + UNKNOWN_DOWNTIME_MS;
}

/** Expresses a time of an earlier boot in the present one, so that the wall clock can no longer lower its age. */
export function inPresentBoot(began: HostTime, now: HostTime): HostTime {
  const byWallMs = now.wallMs - began.wallMs;
  if (began.bootId === now.bootId || byWallMs < now.uptimeMs) return began;
  return { bootId: now.bootId, uptimeMs: now.uptimeMs - byWallMs, wallMs: began.wallMs };
}
