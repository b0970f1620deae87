/**
 * Watches kernel notifications for changes that others made to our configuration. A notification
 * only triggers a check. Our own rule changes are recognized by the process name, our own entries
 * by comparison with the desired state; our own link changes cost one extra check.
 */
import type { TaskId } from "../../../shared/model/ids.js";
import type { Clock } from "../../../shared/ports/clock.js";
import { hintsAtForwarding, hintsAtHostRoutes, hintsAtLinks } from "./core/monitor-output.js";
import type { OverlayState } from "./core/parse-overlay.js";
import { type Kernel, type Namespace, namespaceOf } from "./kernel.js";
import { NFT_ALIAS } from "./nft-alias.js";

/** Delay before a monitor that ended is started again. */
const RESTART_MS = 1_000;
/** Each watched namespace costs about 1 MB; further tasks are checked periodically only. */
const WATCHED_TASKS_MAX = 250;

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
    command: ["ip", "monitor", "label", "link", "address", "neigh", "route"],
    hintsAtDrift: hintsAtLinks,
    hintsAtHostRoute: hintsAtHostRoutes,
  },
  { command: ["bridge", "monitor", "fdb"], hintsAtDrift: hintsAtForwarding },
];

/**
 * In task namespaces only rule deletions are watched, as after a flush: printing every change in
 * many namespaces would cost as much as making it. Deleting rules of our own costs one extra check.
 * nftables 1.1.3 rejects `destroy` here (it is also the name of a command), and prints new rules, too.
 */
const TASK_COMMAND: Monitor["command"] = ["nft", "monitor", "destroy", "rules"];
const OTHER_TASK_COMMAND: Monitor["command"] = ["nft", "monitor", "rules"];
const DELETED_RULE = /^delete rule/m;
/** A program that rejects its arguments ends much earlier. */
const REJECTED_WITHIN_MS = 500;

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
        onHint();
        onHostRoute();
      };
      return watch(watching, () => monitor.command, { onLines, onGap });
    }),
  );
}

interface Listener {
  readonly onLines: (lines: string) => void;
  /** The monitor was down: a check finds what it missed. */
  readonly onGap: () => void;
  readonly onEnd?: (command: Monitor["command"], lastedMs: number) => void;
}

async function watch(
  { kernel, clock, signal }: MonitorOptions,
  currentCommand: () => Monitor["command"],
  { onLines, onEnd, onGap }: Listener,
  namespace?: Namespace,
): Promise<void> {
  while (!signal.aborted) {
    const command = currentCommand();
    const startedMs = clock.nowMs();
    for await (const lines of kernel.streamLines(command, signal, namespace)) onLines(lines);
    onEnd?.(command, clock.nowMs() - startedMs);
    await clock.sleep(RESTART_MS, signal).then(onGap, () => undefined);
  }
}

/** Watches for rules deleted in task namespaces. A watched namespace stays alive. */
export class TaskMonitors {
  readonly #watching: MonitorOptions;
  readonly #onHint: (taskId: TaskId) => void;
  readonly #tasks = new Map<TaskId, { readonly pid: number; readonly stop: AbortController }>();
  /** One that this host's nftables accepts, as far as is known. */
  #command = TASK_COMMAND;

  constructor(watching: MonitorOptions, onHint: (taskId: TaskId) => void) {
    this.#watching = watching;
    this.#onHint = onHint;
  }

  /** @param pids of all running tasks, each task's first process */
  update(pids: ReadonlyMap<TaskId, number>): void {
    for (const [taskId, { pid, stop }] of this.#tasks) {
      if (pids.get(taskId) === pid) continue;
      stop.abort();
      this.#tasks.delete(taskId);
    }
    for (const [taskId, pid] of pids) {
      if (this.#tasks.size >= WATCHED_TASKS_MAX) return;
      if (!this.#tasks.has(taskId)) this.#start(taskId, pid);
    }
  }

  #start(taskId: TaskId, pid: number): void {
    const stop = new AbortController();
    this.#tasks.set(taskId, { pid, stop });
    const signal = AbortSignal.any([this.#watching.signal, stop.signal]);
    const onGap = (): void => this.#onHint(taskId);
    const onLines = (lines: string): void => {
      if (DELETED_RULE.test(lines)) onGap();
    };
    const onEnd = (command: Monitor["command"], lastedMs: number): void => {
      const isRejected = command === TASK_COMMAND && lastedMs < REJECTED_WITHIN_MS;
      if (isRejected && !signal.aborted) this.#command = OTHER_TASK_COMMAND;
    };
    const listener = { onLines, onEnd, onGap };
    const watching = { ...this.#watching, signal };
    void watch(watching, () => this.#command, listener, namespaceOf(pid));
  }
}
