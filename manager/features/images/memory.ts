/** How routes and other features reach the images of this manager. */
import { MemoryKey } from "../../leader/core/feature-memory.js";
import type { ImageStore } from "./image-store.js";

export const IMAGE_STORE = new MemoryKey<Pick<ImageStore, "holds" | "nodes" | "read" | "registry">>(
  "image store",
);
