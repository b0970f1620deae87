/** Every manager has an image store, and the leader answers which images have a name. */
import { FIND_NAMED_IMAGES } from "../../../shared/rpc/images-rpc.js";
import type { ManagerPart, PartContext } from "../../manager-feature.js";
import { ImageStore } from "./image-store.js";
import { IMAGE_STORE } from "./memory.js";
import { findNamedImages } from "./named-images.js";

export function createPart(context: PartContext): ManagerPart {
  const { identity, managers, memory, store, toAgents } = context;
  const images = new ImageStore({
    ...context,
    nodeId: identity.node.nodeId,
    leader: toAgents.leader,
    managers: () => managers.locations,
  });
  memory.set(IMAGE_STORE, images);
  return {
    load: () => images.load(),
    serveOn({ forwarded, server }) {
      images.serveOn(server, forwarded);
      forwarded.unary(FIND_NAMED_IMAGES, (request) =>
        Promise.resolve(findNamedImages(store.committed, request)),
      );
    },
    start: () => images.start(),
    close: () => images.close(),
  };
}
