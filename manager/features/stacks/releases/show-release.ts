/** Adds to a stored release the watch that has not judged it yet. */
import type { Release, ShownRelease } from "../../../../shared/docker-api/release.js";
import { runningWatch } from "../../../leader/operations/core/read-watches.js";
import type { StoreView } from "../../../store/core/view.js";

export function showRelease(
  { atMs, view }: { readonly atMs: number; readonly view: StoreView },
  release: Release,
): ShownRelease {
  const { operation, watch } = runningWatch(view, release.Stack) ?? {};
  if (operation === undefined || watch?.number !== release.Number) return release;
  if (release.Outcome === "canaries") return { ...release, Watch: { ID: operation.ID } };
  const durationMs = Math.max(0, ...watch.services.map((service) => service.durationMs));
  const remainingMs = Math.max(0, watch.sinceMs + durationMs - atMs);
  return { ...release, Watch: { ID: operation.ID, RemainingMs: remainingMs } };
}
