/** Resolves the image of a template that is one of the cluster's own. */
import type { TaskSpec } from "../../../../shared/docker-api/task-spec.js";
import { InvalidArgumentError } from "../../../../shared/errors/cluster-error.js";
import { parseStoreReference, STORE_HOST } from "../../../../shared/model/stored-image.js";
import { imageNamed } from "../../../store/core/read-images.js";
import type { StoreView } from "../../../store/core/view.js";

/**
 * Names an image of the cluster by its digest, and limits the tasks to its platforms.
 * @throws InvalidArgumentError the cluster does not have it
 */
export function withStoredImage(view: StoreView, template: TaskSpec): TaskSpec {
  const { ContainerSpec: container, Placement: placement } = template;
  const reference = parseStoreReference(container?.Image ?? "");
  if (reference === undefined) return template;
  const { digest, repository, tag } = reference;
  const name = `${repository}:${tag}`;
  const image = digest === undefined ? imageNamed(view, name) : view.image(digest);
  if (image === undefined)
    throw new InvalidArgumentError(
      `the cluster has no image ${container?.Image ?? ""}: push it with skep image push IMAGE`,
    );
  const pinned = digest === undefined ? `${STORE_HOST}/${name}@${image.id}` : container?.Image;
  const platforms = image.platforms.map((platform) => {
    const [os = "", architecture = ""] = platform.split("/");
    // Nodes report "armv7l" and the like, which "arm" would not match.
    return { Architecture: architecture === "arm" ? "" : architecture, OS: os };
  });
  return {
    ...template,
    ContainerSpec: { ...container, Image: pinned ?? "" },
    ...(platforms.length > 0 && { Placement: { ...placement, Platforms: platforms } }),
  };
}
