/** Builds, pushes and the cluster's registry, whose streams `image-handler.ts` passes on. */
import { proxiedRoute, type Route } from "../../../api/route.js";

export const imageTransferRoutes: readonly Route[] = [
  proxiedRoute("POST /skep/v1/nodes/:id/build", {
    summary: "`POST /build` of that node's engine",
    isInternal: true,
    role: "admin",
    audit: "request",
  }),
  proxiedRoute("POST /skep/v1/nodes/:id/push", {
    summary: "Push an image of that node's engine to the cluster: `?image=I&name=NAME`",
    isInternal: true,
    role: "admin",
  }),

  // These are the requests of Skep's clients. `RouteRules` gives every path of the registry this role.
  proxiedRoute("GET /v2/*name/blobs/*digest", { role: "operator" }),
  proxiedRoute("POST /v2/*name/blobs/uploads/", { role: "operator" }),
  proxiedRoute("GET /v2/*name/manifests/*reference", { role: "operator" }),
  proxiedRoute("PUT /v2/*name/manifests/*reference", { role: "operator" }),
];
