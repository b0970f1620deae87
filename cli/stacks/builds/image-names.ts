/** The names of the images that a project builds: in the cluster, and in Dockerfiles. */
import { parseImageReference } from "../../../shared/model/image-reference.js";
import { STORE_HOST, storeNameOf } from "../../../shared/model/stored-image.js";
import type { Project } from "../project.js";
import type { ComposeService } from "../schema/service.js";

/** Returns the `repository:tag` that a service's image has in the cluster. */
export function imageName({ name }: Project, key: string, { image }: ComposeService): string {
  const plain = (word: string): string =>
    word.replaceAll(/[^a-z0-9]+/gi, "-").replace(/^-|-$/g, "");
  return storeNameOf(image ?? `${plain(name)}/${plain(key)}`);
}

/**
 * Lists the active services, then those of inactive profiles, which may exist only to build a base
 * image.
 */
export function allServices({ declaredServices, model }: Project): [string, ComposeService][] {
  const inactive = [...(declaredServices ?? [])].filter(([key]) => !model.services?.has(key));
  return [...(model.services ?? []), ...inactive];
}

/**
 * Finds the service that builds an image.
 * @param place a value of `additional_contexts`, such as `service:NAME` or `docker-image://IMAGE`
 */
export function serviceBuilding(
  project: Project,
  place: string,
): [string, ComposeService] | undefined {
  const image = /^docker-image:\/\/(.+)/.exec(place)?.[1];
  return allServices(project).find(([key, service]) => {
    if (service.build === undefined) return false;
    if (image === undefined) return place === `service:${key}`;
    const names = [
      service.image ?? `${project.name}-${key}`.toLowerCase(),
      `${STORE_HOST}/${imageName(project, key, service)}`,
      ...(service.build.tags ?? []),
    ];
    return names.some((name) => isSameImage(name, image));
  });
}

export function isSameImage(image: string, other: string): boolean {
  return fullName(image) === fullName(other);
}

function fullName(image: string): string {
  const parsed = parseImageReference(image);
  if (!parsed.ok) return image;
  const { digest = "", domain, path, tag = "latest" } = parsed.reference;
  return `${domain}/${path}:${tag}@${digest}`;
}
