/** Judges whether the node to which a task moves can get the task's image. */
import type { TaskSpec } from "../../../../shared/docker-api/task-spec.js";
import { containerOptions } from "../../../../shared/model/container-options.js";
import { docsCommand } from "../../../../shared/model/docs-command.js";
import { parseImageReference } from "../../../../shared/model/image-reference.js";
import { isDown } from "../../../../shared/model/node.js";
import { isGlobal } from "../../../../shared/model/service.js";
import {
  parseStoreReference,
  STORE_HOST,
  storeNameOf,
} from "../../../../shared/model/stored-image.js";
import { type Observation, staysDown, unchecked } from "../../../../shared/model/verdict.js";
import type { StoreView } from "../../../store/core/view.js";
import { holdersOf } from "../../images/core/image-use.js";
import { isDrilled } from "./service-facts.js";
import { isLostHost, type SimulatedLoss } from "./simulated-loss.js";

/** Each question about an image is a request to an engine, and all requests together have a few seconds. */
const QUESTIONS_MAX = 256;
const LOOPBACK = /^(?:localhost|127\.[\d.]+)$/;

/** Lists the images that a node may be unable to pull. The drill asks the engines whether they have these images. */
export function imagesToAskFor(view: StoreView): string[] {
  const images = view
    .services()
    .filter((service) => isDrilled(service) && !isGlobal(service))
    .map(({ id, revision }) => view.revision(id, revision)?.template ?? {})
    .filter((template) => !isInRegistry(template))
    .map(({ ContainerSpec }) => ContainerSpec?.Image)
    .filter((image) => image !== undefined);
  return [...new Set(images)].slice(0, Math.floor(QUESTIONS_MAX / view.nodes().length));
}

/** @returns undefined if the node `To` has the image or can get it */
export function judgeImage(
  loss: SimulatedLoss,
  template: TaskSpec,
  { From, To = "" }: { readonly From: string; readonly To?: string },
): Observation | undefined {
  const { Image: image = "" } = template.ContainerSpec ?? {};
  const { Having = [], Lacking = [] } = loss.images.get(image) ?? {};
  if (Having.includes(To)) return undefined;
  const [name = ""] = image.split("@");
  const reference = parseStoreReference(image);
  if (reference !== undefined) {
    const { after } = loss;
    const stored = after.image(reference.digest ?? "");
    if (stored && holdersOf(after, stored).some((id) => !isDown(after.node(id)))) return undefined;
    return unchecked(
      "image",
      `no manager that is left has the image ${name}, and ${To} may lack it`,
      `deploy or push the image again, until \`skep image ls\` shows several copies (${docsCommand("image-details")})`,
    );
  }
  if (isInRegistry(template) && !isLostHost(loss, registryOf(image))) return undefined;
  const remedy = `run \`skep image push --from ${From} ${name}\`, and use ${STORE_HOST}/${storeNameOf(name)} without a pull policy; or put the image on the other hosts (${docsCommand("image-details")})`;
  const lack = `${To} ${Lacking.includes(To) ? "lacks" : "may lack"} the image ${name}`;
  if (containerOptions(template.ContainerSpec).pull !== "never")
    return unchecked("image", `${lack}, and no registry is known to give it then`, remedy);
  const judge = Lacking.includes(To) ? staysDown : unchecked;
  return judge("image", `${lack}, and its pull policy is never`, remedy);
}

/**
 * Whether a registry is known to have the image. A client adds the digest only when a registry
 * has answered. A registry on a loopback address does not count, because it runs in the cluster.
 */
function isInRegistry({ ContainerSpec }: TaskSpec): boolean {
  const { Image: image = "" } = ContainerSpec ?? {};
  if (parseStoreReference(image) !== undefined) return true;
  const isPulled = containerOptions(ContainerSpec).pull !== "never";
  return image.includes("@") && isPulled && !LOOPBACK.test(registryOf(image));
}

function registryOf(image: string): string {
  const parsed = parseImageReference(image);
  return parsed.ok ? parsed.reference.domain.replace(/:\d+$/, "") : "";
}
