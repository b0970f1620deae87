/** Behaviour of a simulated container: how long it takes to start, and how it ends. */
export interface ContainerBehaviour {
  /** Time to pull the image and create the container. */
  readonly prepareMs: number;
  /** `missing`: it cannot be pulled. */
  readonly image: "there" | "missing";
  /** Time from the start request until the process runs. */
  readonly startMs: number;
  /** When it becomes healthy; `at-once` also for containers without a health check. */
  readonly healthy: "at-once" | "never" | { readonly afterMs: number };
  /** Time until its health check starts to fail permanently; absent: never. */
  readonly unhealthyAfterMs?: number;
  /** The periods after its start in which it fails a readiness check. */
  readonly unready?: readonly { readonly fromMs: number; readonly untilMs: number }[];
  /** What it answers to HTTP requests. Default: 200. */
  readonly httpStatus?: number;
  /** Time until the process exits by itself; absent: never. */
  readonly endsAfterMs?: number;
  readonly exitCode: number;
  /** Time to stop after a stop request. */
  readonly stopMs: number;
}

/** Takes no time, and runs until it is stopped. */
export const DEFAULT_BEHAVIOUR: ContainerBehaviour = {
  prepareMs: 0,
  image: "there",
  startMs: 0,
  healthy: "at-once",
  exitCode: 0,
  stopMs: 0,
};
