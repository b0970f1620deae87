/** Keeps the cluster's own images on the managers, and serves them as a registry. */
import type { Feature } from "../feature.js";
import { ImageHandler } from "./api/image-handler.js";
import { imageRoutes } from "./api/image-routes.js";
import { imageTransferRoutes } from "./api/transfer-routes.js";

export const images: Feature = {
  routes: [...imageRoutes, ...imageTransferRoutes],
  handler: (context) => new ImageHandler(context),
  loadPart: async () => (await import("./manager-part.js")).createPart,
};
