/** `/skep/v1/images`: the images that the cluster keeps. An extension to Docker's API. */
import { type Static, Type } from "@sinclair/typebox";

import type { EngineProgress, ImageManifest } from "./engine-bodies.js";
import { Int64, reply, Text, TextList, Timestamp } from "./schema.js";

/** The requests of managers to a node about the images of its engine begin with this. */
export const NODE_IMAGES_PATH = "/skep/v1/engine-images/";

export const ClusterImage = reply(
  {
    /** The digest by which services name it. */
    ID: Text,
    /** The image's names, such as `skep.internal/shop/web:latest`. */
    Names: TextList,
    /** The subset of `Names` that an administrator has pushed. */
    AdminNames: TextList,
    CreatedAt: Timestamp,
    /** The bytes of all its blobs, also of those that other images share. */
    Size: Int64,
    Platforms: TextList,
    /** The host names of the managers that have all of it. */
    Holders: TextList,
    /** The number of managers. */
    Managers: Int64,
    /** The names of the services that have it in a stored revision. */
    Services: TextList,
  },
  {},
);
export type ClusterImage = Static<typeof ClusterImage>;

export const ClusterImages = Type.Array(ClusterImage);

/** `GET /skep/v1/image-hosts`: the host names of the ready nodes, by whether their engines have an image. */
export const ImageHosts = reply({ Having: TextList, Lacking: TextList }, {});
export type ImageHosts = Static<typeof ImageHosts>;

export interface ImageRoutes {
  "GET /skep/v1/images": { response: readonly ClusterImage[] };
  "DELETE /skep/v1/images": { response: undefined };
  "GET /skep/v1/image-hosts": { response: ImageHosts };
  "POST /skep/v1/nodes/:id/build": { upload: true; lines: EngineProgress };
  "POST /skep/v1/nodes/:id/push": { lines: EngineProgress };
  "GET /v2/*name/blobs/*digest": { download: true };
  "POST /v2/*name/blobs/uploads/": { upload: true; response: undefined };
  "GET /v2/*name/manifests/*reference": { response: ImageManifest };
  "PUT /v2/*name/manifests/*reference": { upload: true; response: undefined };
}
