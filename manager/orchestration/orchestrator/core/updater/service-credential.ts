/**
 * The registry credential of a service belongs to its spec, as in Docker: an update keeps the
 * current one unless it brings another, and a rollback restores that of the previous spec.
 */
import { canaryRevision } from "../../../../../shared/model/canary.js";
import type { ServiceId } from "../../../../../shared/model/ids.js";
import type { Change } from "../../../../store/core/change.js";
import type { StoreView } from "../../../../store/core/view.js";

/** The credential of the next spec. `auth` has the format of `RegistryCredential`. */
export type NextCredential = "current" | "previous" | { readonly auth: string };

/** @returns no changes for a service that has no credential and gets none */
export function planServiceCredential(
  view: StoreView,
  id: ServiceId,
  next: NextCredential,
): readonly Change[] {
  const before = view.registryCredential(id);
  const { auth: current = "", previousAuth: previous = "" } = before ?? {};
  const auth = typeof next === "object" ? next.auth : { current, previous }[next];
  // While an update holds at canaries, the previous spec stays the stable one.
  const holds = next !== "previous" && canaryRevision(view.service(id)) !== undefined;
  const previousAuth = holds ? previous : current;
  if (auth === current && previousAuth === previous) return [];
  if (auth === "" && previousAuth === "") {
    return [{ kind: "remove-registry-credential", credentialId: id }];
  }
  const registryCredential = {
    id,
    version: 0,
    createdAtMs: 0,
    updatedAtMs: 0,
    auth,
    ...(previousAuth !== "" && { previousAuth }),
  };
  return [{ kind: "put-registry-credential", registryCredential }];
}
