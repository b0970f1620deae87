/** How routes reach the volumes of all nodes. */
import { MemoryKey } from "../../leader/core/feature-memory.js";
import type { VolumeAccess } from "./operations/transport/volume-access.js";

export type VolumesOfNodes = Pick<VolumeAccess, "carryOut" | "read" | "remove" | "write">;

export const VOLUME_ACCESS = new MemoryKey<VolumesOfNodes>("access to volumes");
