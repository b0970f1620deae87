/** Creates or updates single services of a stack, as its plan says. */
import type { Service, ServiceSpec } from "../../shared/docker-api/service-spec.js";
import type { ServiceStep } from "../../shared/docker-api/stack-plan.js";
import type { TaskSpec } from "../../shared/docker-api/task-spec.js";
import { containerOptions, withOptionLabels } from "../../shared/model/container-options.js";
import { parseStoreReference } from "../../shared/model/stored-image.js";
import { encodeRegistryAuth } from "../../shared/registry-auth-header.js";
import { type CommandContext, printLine } from "../context.js";
import { inspectService, updateRequest } from "../operations/apply-update.js";
import { checkLeaderKnowsSchedules } from "../operations/check-schedule.js";
import { registryAuthFor } from "../operations/registry-auth.js";
import { pinImage, withFormerDigest } from "../operations/resolve-image.js";
import type { ImageResolution } from "./deploy-flags.js";
import { modeOf, removeAndWait } from "./mode-change.js";
import type { DeployedService } from "./roll-out.js";
import { requestedImage } from "./specs/image-name.js";
import { IMAGE_LABEL } from "./specs/stack-names.js";
import { nameOfCopy, storedCopyOf, unshippedWarning } from "./unshipped-images.js";

const NO_LOGIN = encodeRegistryAuth("{}");

export interface DeployerOptions {
  /** The services of the stack. */
  readonly existing: readonly Service[];
  readonly resolveImage: ImageResolution;
  readonly registryAuth: "sent" | "omitted";
  /** The images that the cluster's copy replaces if no registry gives them. */
  readonly localImages: readonly string[];
  /** Images that a plan names, but that are not built yet. */
  readonly unbuilt: readonly string[];
}

export class ServiceDeployer {
  readonly #context: CommandContext;
  readonly #options: DeployerOptions;
  /** The templates by service name. They are looked up once, so the deployment has its plan's digest. */
  readonly #pinned = new Map<string | undefined, TaskSpec>();

  constructor(context: CommandContext, options: DeployerOptions) {
    this.#context = context;
    this.#options = options;
  }

  /** Deploys a service without printing its warnings, which the plan has shown. */
  async deploy(
    spec: ServiceSpec,
    step: Pick<ServiceStep, "Do" | "Forced">,
  ): Promise<DeployedService> {
    const { client, stdout } = this.#context;
    const { Name: name = "" } = spec;
    const registryAuth = this.#registryAuth(spec);
    const existing = this.existing(spec);
    const replaced = this.inOtherMode(spec);
    if (existing === undefined || replaced !== undefined) {
      const body = await this.complete(spec);
      if (replaced !== undefined) await removeAndWait(this.#context, replaced);
      printLine(stdout, `Creating service ${name}`);
      const headers = registryAuth === undefined ? {} : { "x-registry-auth": registryAuth };
      const created = await client.request("POST /services/create", { body, headers });
      return { id: created.ID, before: undefined };
    }
    const { ID: id } = existing;
    // An update with the same spec would become the target of a rollback.
    const isKept = step.Do === "keep" && registryAuth === undefined;
    printLine(stdout, `${isKept ? "Keeping" : "Updating"} service ${name} (id: ${id})`);
    if (isKept) return { id, before: existing, isKept };
    // Read again, because the service may have waited for others.
    const before = await inspectService(client, id);
    const { TaskTemplate: task = {}, ...frame } = await this.complete(spec, before);
    const ForceUpdate = (task.ForceUpdate ?? 0) + (step.Forced ? 1 : 0);
    const update = {
      before,
      spec: { ...frame, TaskTemplate: { ...task, ForceUpdate } },
      registryAuth,
    };
    await client.request("POST /services/:id/update", updateRequest(update));
    return { id, before };
  }

  existing({ Name: name }: ServiceSpec): Service | undefined {
    return this.#options.existing.find(({ Spec: spec }) => spec.Name === name);
  }

  /** The existing service, if it must be removed before `spec` can be created. */
  inOtherMode(spec: ServiceSpec): Service | undefined {
    const before = this.existing(spec);
    return before && modeOf(before.Spec) !== modeOf(spec) ? before : undefined;
  }

  /** Whether the service is created again, and this client has no login to send with it. */
  losesLogin(spec: ServiceSpec): boolean {
    return (
      this.inOtherMode(spec) !== undefined &&
      [undefined, NO_LOGIN].includes(this.#registryAuth(spec))
    );
  }

  /** With the image's digest, and with what the service has now where the file says nothing. */
  async complete(spec: ServiceSpec, before = this.existing(spec)): Promise<ServiceSpec> {
    await checkLeaderKnowsSchedules(this.#context.client, spec);
    const image = this.#pinned.get(spec.Name) ?? (await this.#pin(spec, before));
    this.#pinned.set(spec.Name, image);
    const { Mode: mode, TaskTemplate: task = {} } = spec;
    const replicas = mode?.Replicated?.Replicas ?? before?.Spec.Mode?.Replicated?.Replicas;
    return {
      ...spec,
      ...(mode?.Replicated &&
        replicas !== undefined && { Mode: { Replicated: { Replicas: replicas } } }),
      TaskTemplate: {
        ...task,
        ContainerSpec: {
          ...task.ContainerSpec,
          ...image.ContainerSpec,
          ...labelsFor(image, task, before),
        },
        ...(image.Placement && { Placement: { ...task.Placement, ...image.Placement } }),
        ForceUpdate: before?.Spec.TaskTemplate?.ForceUpdate ?? 0,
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
    const other =
      pull === "never" &&
      !named.includes("@") &&
      (await this.#findElsewhere(task.ContainerSpec.Image, named));
    if (other) return { ContainerSpec: { Image: other } };
    const lookUp = (): Promise<TaskSpec> =>
      pinImage(this.#context, task, this.#registryAuth(spec), former, (image) =>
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

  /** A service keeps the digest that it has, and gets none unless it needs the cluster's copy. */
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
   * Only an administrator's copy is taken without being named. Otherwise an operator
   * could choose what a privileged service runs while its registry is away.
   */
  async #findElsewhere(image: string, named: string): Promise<string | undefined> {
    const { client, stderr } = this.#context;
    const copy = await storedCopyOf(client, image);
    if (copy === undefined) {
      const warning = await unshippedWarning(client, image);
      if (warning !== undefined) printLine(stderr, warning);
      return warning && image;
    }
    const isTaken = copy.isOfAdmin && this.#options.localImages.includes(named);
    const result = isTaken
      ? `so the cluster's ${copy.name} is used`
      : `but the cluster has ${copy.name}: name that to use it`;
    printLine(stderr, `no registry gives the image ${image}, ${result}`);
    return isTaken ? `${copy.name}@${copy.digest}` : undefined;
  }

  #registryAuth({ TaskTemplate: task }: ServiceSpec): string | undefined {
    if (this.#options.registryAuth === "omitted") return undefined;
    return registryAuthFor(task?.ContainerSpec?.Image ?? "", this.#context);
  }
}

function isStored({ ContainerSpec }: TaskSpec): boolean {
  return parseStoreReference(ContainerSpec?.Image ?? "") !== undefined;
}

/** A digest is pulled only where it is missing anyway, so adding that policy must not replace tasks. */
function labelsFor(image: TaskSpec, task: TaskSpec, before?: Service): TaskSpec["ContainerSpec"] {
  const former = before?.Spec.TaskTemplate?.ContainerSpec;
  const { Image = "" } = image.ContainerSpec ?? {};
  const isAdded =
    containerOptions(task.ContainerSpec).pull === "missing" && !containerOptions(former).pull;
  if (!isAdded || Image !== former?.Image || !Image.includes("@")) return undefined;
  return { Labels: withOptionLabels(task.ContainerSpec?.Labels, { pull: "" }) };
}
