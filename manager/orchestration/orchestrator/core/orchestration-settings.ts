/** The cluster's orchestration settings, converted from the spec. */
import { DAY_MS, NS_PER_MS } from "../../../../shared/core/time.js";
import type { StoreView } from "../../../store/core/view.js";
import { DEFAULT_BACK_OFF, type RestartBackOff } from "./restart.js";

/** SwarmKit's value. */
export const ORPHANED_AFTER_MS = DAY_MS;
/** Matches Docker's timeout of one minute. */
const STOP_TIMEOUT_MS = 60_000;

export function backOffSettings(view: StoreView): RestartBackOff {
  const { FreeRestarts, First, Limit } = orchestrationOf(view).RestartBackOff ?? {};
  return {
    freeRestarts: FreeRestarts ?? DEFAULT_BACK_OFF.freeRestarts,
    firstMs: milliseconds(First) ?? DEFAULT_BACK_OFF.firstMs,
    limitMs: milliseconds(Limit) ?? DEFAULT_BACK_OFF.limitMs,
  };
}

/** How long a node may be down before its tasks are marked orphaned. */
export function orphanedAfterMs(view: StoreView): number {
  return milliseconds(orchestrationOf(view).OrphanAfter) ?? ORPHANED_AFTER_MS;
}

/**
 * How long after its predecessor's grace period a task is started although the predecessor has not
 * stopped: an engine that hangs must not keep a slot down for ever.
 */
export function stopTimeoutMs(view: StoreView): number {
  return milliseconds(orchestrationOf(view).StopPatience) ?? STOP_TIMEOUT_MS;
}

function orchestrationOf(view: StoreView) {
  return view.cluster()?.spec.Orchestration ?? {};
}

function milliseconds(nanoseconds: number | undefined): number | undefined {
  return nanoseconds === undefined ? undefined : nanoseconds / NS_PER_MS;
}
