/**
 * Watches kernel notifications for changes that others made to our configuration. A notification
 * only triggers a check. Our own rule changes are recognized by the process name, our own entries
 * by comparison with the desired state; our own link changes cost one extra check.
 */
import type { Clock } from "../../../shared/ports/clock.js";
import { hintsAtForwarding, hintsAtHostRoutes, hintsAtLinks } from "./core/monitor-output.js";
import type { OverlayState } from "./core/parse-overlay.js";
import type { Kernel } from "./kernel.js";
import { NFT_ALIAS } from "./nft-alias.js";

/** Delay before a monitor that ended is started again. */
const RESTART_MS = 1_000;
/**
 * `nft monitor` is replaced after this much output, because it keeps about 500 bytes for each change. The
 * fence makes two changes in a second.
 */
const OUTPUT_MAX_CHARS = 4_000_000;

interface Monitor {
  readonly command: readonly [string, ...string[]];
  /**
   * Whether the lines hint at drift. Takes many lines at once, because a change of ten thousand
   * entries prints as many.
   */
  readonly hintsAtDrift: (lines: string, wanted: OverlayState | undefined) => boolean;
  /** Whether the lines include a change of the host's own routes. */
  readonly hintsAtHostRoute?: (lines: string) => boolean;
  /** `rules`: drift there may block packets, and is repaired first. */
  readonly subject?: "rules";
}

const FOREIGN_CHANGE = new RegExp(
  `^# new generation \\d+ by process \\d+ \\((?!${NFT_ALIAS}\\))`,
  "m",
);

const HOST_MONITORS: readonly Monitor[] = [
  {
    subject: "rules",
    command: ["nft", "monitor"],
    hintsAtDrift: (lines) => FOREIGN_CHANGE.test(lines),
  },
  {
    command: ["ip", "monitor", "label", "link", "address", "neigh", "route", "rule"],
    hintsAtDrift: hintsAtLinks,
    hintsAtHostRoute: hintsAtHostRoutes,
  },
  { command: ["bridge", "monitor", "fdb"], hintsAtDrift: hintsAtForwarding },
];

export interface MonitorOptions {
  readonly kernel: Kernel;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

export interface HostListener {
  /** Current desired state of the overlays. */
  readonly desired: () => OverlayState | undefined;
  readonly onHint: () => void;
  /** Called as well if the hint is about the host's firewall. */
  readonly onRules: () => void;
  readonly onHostRoute: () => void;
}

/** Watches the host's network namespace until the signal aborts. */
export async function watchHost(
  watching: MonitorOptions,
  { desired, onHint, onHostRoute, onRules }: HostListener,
): Promise<void> {
  await Promise.all(
    HOST_MONITORS.map((monitor) => {
      const { hintsAtDrift, hintsAtHostRoute = () => false, subject } = monitor;
      const onLines = (lines: string): void => {
        if (hintsAtDrift(lines, desired())) {
          if (subject === "rules") onRules();
          onHint();
        }
        if (hintsAtHostRoute(lines)) onHostRoute();
      };
      const onGap = (): void => {
        if (subject === "rules") onRules();
        onHint();
        onHostRoute();
      };
      return watch(watching, monitor.command, { onLines, onGap });
    }),
  );
}

interface Listener {
  readonly onLines: (lines: string) => void;
  /** The monitor was down: a check finds what it missed. */
  readonly onGap: () => void;
}

async function watch(
  { kernel, clock, signal }: MonitorOptions,
  command: Monitor["command"],
  { onLines, onGap }: Listener,
): Promise<void> {
  while (!signal.aborted) {
    let chars = 0;
    for await (const lines of kernel.streamLines(command, signal)) {
      onLines(lines);
      chars += lines.length;
      if (command[0] === "nft" && chars > OUTPUT_MAX_CHARS) break;
    }
    await clock.sleep(RESTART_MS, signal).then(onGap, () => undefined);
  }
}
