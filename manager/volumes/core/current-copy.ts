/** Finds the copy of a volume that tasks use. */
import type { Volume, VolumeCopy } from "../../../shared/records/volume.js";

export function currentCopy({ copies }: Pick<Volume, "copies">): VolumeCopy | undefined {
  return copies.find(({ role }) => role === "current");
}
