/** `/skep/v1/images`: lists and removes the images of the cluster. An extension to Docker's API. */
import type { ClusterImage } from "../../../../shared/docker-api/stored-images.js";
import { formatTime } from "../../../../shared/model/format-time.js";
import { nodeHostname } from "../../../../shared/model/node.js";
import { imageBytes, STORE_HOST } from "../../../../shared/model/stored-image.js";
import { writerFor } from "../../../api/access/client-writer.js";
import { readCommitted } from "../../../api/api-context.js";
import { idempotent, queryText } from "../../../api/request-input.js";
import { type Route, route } from "../../../api/route.js";
import type { StoreView } from "../../../store/core/view.js";
import { planRemoval } from "../core/image-changes.js";
import { holdersOf, usersOfImages } from "../core/image-use.js";
import { findImageHosts } from "./image-hosts.js";

export const imageRoutes: readonly Route[] = [
  route("GET /skep/v1/images", {
    summary: "The cluster's images",
    role: "viewer",
    handle: async (_request, context) => await readCommitted(context, showImages),
  }),

  route("DELETE /skep/v1/images", {
    summary: "Remove an image: `?image=NAME`, which can be a digest",
    role: "operator",
    isRepeatable: true,
    handle: async (request, context, reply) => {
      const reference = queryText(request, "image") ?? "";
      await writerFor(request, context).update(
        (tx) => tx.apply(planRemoval(tx.view, reference)),
        idempotent(request, "remove-image", (): void => undefined),
      );
      reply.code(204);
    },
  }),

  route("GET /skep/v1/image-hosts", {
    summary: "The nodes whose engines have `?image=NAME`, and those that lack it",
    isInternal: true,
    role: "operator",
    handle: async (request, context) => {
      const nodes = await readCommitted(context, (view) => view.nodes());
      return await findImageHosts(context.host.manager(), nodes, queryText(request, "image") ?? "");
    },
  }),
];

/** The newest is first. */
function showImages(view: StoreView): ClusterImage[] {
  const users = usersOfImages(view);
  const managers = view.nodes().filter(({ manager }) => manager !== undefined);
  return view
    .images()
    .toSorted((a, b) => b.createdAtMs - a.createdAtMs)
    .map((image) => ({
      ID: image.id,
      Names: image.names.map((name) => `${STORE_HOST}/${name}`),
      AdminNames: image.adminNames.map((name) => `${STORE_HOST}/${name}`),
      CreatedAt: formatTime(image.createdAtMs),
      Size: imageBytes(image),
      Platforms: [...image.platforms],
      Holders: holdersOf(view, image)
        .map((id) => view.node(id))
        .filter((node) => node !== undefined)
        .map(nodeHostname)
        .sort(),
      Managers: managers.length,
      Services: (users.get(image.id) ?? []).toSorted(),
    }));
}
