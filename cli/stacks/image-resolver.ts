/** Gives the services of a stack the digests of their images, and finds the logins for their registries. */
import type { Service, ServiceSpec } from "../../shared/docker-api/service-spec.js";
import type { TaskSpec } from "../../shared/docker-api/task-spec.js";
import { containerOptions, withOptionLabels } from "../../shared/model/container-options.js";
import { IMAGE_LABEL } from "../../shared/model/stack.js";
import { parseStoreReference } from "../../shared/model/stored-image.js";
import { type CommandContext, printLine } from "../context.js";
import { registryAuthFor } from "../operations/registry-auth.js";
import { pinImage, withFormerDigest } from "../operations/resolve-image.js";
import type { ImageResolution } from "./deploy-flags.js";
import { requestedImage } from "./specs/image-name.js";
import { nameOfCopy, storedCopyOf, unshippedWarning } from "./unshipped-images.js";

interface ResolverOptions {
  /** The services of the stack. */
  readonly existing: readonly Service[];
  readonly resolveImage: ImageResolution;
  readonly registryAuth: "sent" | "omitted";
  /** The images for which the cluster's copy is used if no registry has them. */
  readonly localImages: readonly string[];
  /** Images that a plan names, but that are not built yet. */
  readonly unbuilt: readonly string[];
}

export class ImageResolver {
  readonly #context: CommandContext;
  readonly #options: ResolverOptions;

  constructor(context: CommandContext, options: ResolverOptions) {
    this.#context = context;
    this.#options = options;
  }

  async withDigest(spec: ServiceSpec): Promise<ServiceSpec> {
    const before = this.#options.existing.find(({ Spec }) => Spec.Name === spec.Name);
    const image = await this.#pin(spec, before);
    const { TaskTemplate: task = {} } = spec;
    return {
      ...spec,
      TaskTemplate: {
        ...task,
        ContainerSpec: {
          ...task.ContainerSpec,
          ...image.ContainerSpec,
          ...labelsFor(image, task, before),
        },
        ...(image.Placement && { Placement: { ...task.Placement, ...image.Placement } }),
      },
    };
  }

  /** @returns a template with only the image and its platforms */
  async #pin(spec: ServiceSpec, before: Service | undefined): Promise<TaskSpec> {
    const named = spec.TaskTemplate?.ContainerSpec?.Image ?? "";
    const { resolveImage } = this.#options;
    const { Labels: labels, TaskTemplate: former } = before?.Spec ?? {};
    const task = { ContainerSpec: { Image: requestedImage(named) } };
    const { pull } = containerOptions(spec.TaskTemplate?.ContainerSpec);
    if (pull === "never" && !named.includes("@")) {
      const other = await this.#findElsewhere(task.ContainerSpec.Image, named);
      if (other) return { ContainerSpec: { Image: other } };
    }
    const lookUp = (): Promise<TaskSpec> =>
      pinImage(this.#context, task, this.registryAuth(spec), former, (image) =>
        this.#findElsewhere(image, named),
      );
    if (pull === "never" || this.#options.unbuilt.includes(named)) return task;
    if (pull === "missing") return await this.#keepImage(task, former, lookUp);
    if (resolveImage === "always") return await lookUp();
    if (labels?.[IMAGE_LABEL] !== named) return resolveImage === "never" ? task : await lookUp();
    // As with Docker, the service keeps its image while the file names the same one.
    const kept = withFormerDigest(task, former);
    const image = former?.ContainerSpec?.Image;
    return kept !== task || image === undefined ? kept : { ContainerSpec: { Image: image } };
  }

  /**
   * Applies `pull_policy: missing`. A service keeps the digest that it has, and gets a new digest
   * only if it needs the cluster's copy of the image.
   */
  async #keepImage(
    task: TaskSpec,
    former: TaskSpec | undefined,
    lookUp: () => Promise<TaskSpec>,
  ): Promise<TaskSpec> {
    const image = task.ContainerSpec?.Image ?? "";
    if (isStored(task) || image.includes("@")) return task;
    for (const named of [task, { ContainerSpec: { Image: nameOfCopy(image) } }]) {
      const kept = withFormerDigest(named, former);
      if (kept !== named) return kept;
    }
    if (this.#options.resolveImage === "never") return task;
    if ((await storedCopyOf(this.#context.client, image)) === undefined) return task;
    const found = await lookUp();
    return isStored(found) ? found : task;
  }

  /**
   * Looks in the cluster for an image that no registry has. The cluster's copy is used without
   * being named only if an administrator pushed it. Otherwise an operator could choose what a
   * privileged service runs while its registry is unreachable.
   */
  async #findElsewhere(image: string, named: string): Promise<string | undefined> {
    const { client, stderr } = this.#context;
    const copy = await storedCopyOf(client, image);
    if (copy === undefined) {
      const warning = await unshippedWarning(client, image);
      if (warning === undefined) return undefined;
      printLine(stderr, warning);
      return image;
    }
    const isTaken = copy.isOfAdmin && this.#options.localImages.includes(named);
    const result = isTaken
      ? `so the cluster's ${copy.name} is used`
      : `but the cluster has ${copy.name}: name that to use it`;
    printLine(stderr, `no registry gives the image ${image}, ${result}`);
    return isTaken ? `${copy.name}@${copy.digest}` : undefined;
  }

  registryAuth({ TaskTemplate: task }: ServiceSpec): string | undefined {
    if (this.#options.registryAuth === "omitted") return undefined;
    return registryAuthFor(task?.ContainerSpec?.Image ?? "", this.#context);
  }
}

function isStored({ ContainerSpec }: TaskSpec): boolean {
  return parseStoreReference(ContainerSpec?.Image ?? "") !== undefined;
}

/**
 * Leaves out a newly added `pull_policy: missing` if the service keeps its digest. An image with a
 * digest is only pulled where it is missing anyway, and the label would replace the tasks.
 */
function labelsFor(image: TaskSpec, task: TaskSpec, before?: Service): TaskSpec["ContainerSpec"] {
  const former = before?.Spec.TaskTemplate?.ContainerSpec;
  const { Image = "" } = image.ContainerSpec ?? {};
  const isAdded =
    containerOptions(task.ContainerSpec).pull === "missing" && !containerOptions(former).pull;
  if (!isAdded || Image !== former?.Image || !Image.includes("@")) return undefined;
  return { Labels: withOptionLabels(task.ContainerSpec?.Labels, { pull: "" }) };
}
