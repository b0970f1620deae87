/** Validates the router's settings in the labels of a swarm spec. */
import { X509Certificate } from "node:crypto";

import type { CompleteSwarmSpec } from "../../../shared/docker-api/defaults.js";
import type { SwarmSpec } from "../../../shared/docker-api/swarm-spec.js";
import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import { matchesNode, parseConstraints } from "../../../shared/model/constraint.js";
import { canRunRouter } from "../../../shared/model/node.js";
import type { Setting } from "../../../shared/model/settings/setting.js";
import {
  ROUTER,
  ROUTER_LABELS,
  routerSettings,
} from "../../../shared/model/settings/table/router.js";
import type { AcceptedSettings } from "../../api/feature-rules.js";
import { withStoredImage } from "../../api/services/core/stored-image.js";
import { changedLabels } from "../../api/swarm/core/check-swarm.js";
import type { StoreView } from "../../store/core/view.js";
import { checkDnsSettings } from "./check-dns-challenges.js";
import { routerService } from "./core/claimed-routes.js";
import { checkFloatingAddresses } from "./floating/core/check-floating.js";
import { beginImageChange, imageSettings } from "./image-change/image-change.js";

/** @throws InvalidArgumentError */
export function acceptRouterSettings(view: StoreView, spec: CompleteSwarmSpec): AcceptedSettings {
  const formerImages = imageSettings(view);
  return {
    spec: checkedSpec(view, spec),
    beginOperation: (tx, origin) => beginImageChange(tx, origin, formerImages),
  };
}

/**
 * @returns the spec, in which an image of the cluster has its digest: operators can push under its name
 * @throws InvalidArgumentError
 */
function checkedSpec(view: StoreView, spec: CompleteSwarmSpec): CompleteSwarmSpec {
  const labels = spec.Labels;
  const changed = changedLabels(view.cluster()?.spec, spec);
  for (const setting of ROUTER.settings) {
    const problem = changed[setting.label] && problemOf(view, setting, spec);
    if (problem) throw new InvalidArgumentError(`invalid label ${setting.label}: ${problem}`);
  }
  checkFloatingAddresses(view, routerSettings(spec));
  checkDnsSettings(view, spec);
  const images = [ROUTER_LABELS.image, ROUTER_LABELS.floatingImage, ROUTER_LABELS.acmeDnsImage]
    .filter((label) => label in changed)
    .map((label) => {
      const { ContainerSpec } = withStoredImage(view, {
        ContainerSpec: { Image: labels[label] ?? "" },
      });
      return [label, ContainerSpec?.Image ?? ""] as const;
    });
  return images.length === 0
    ? spec
    : { ...spec, Labels: { ...labels, ...Object.fromEntries(images) } };
}

/** What the table of settings cannot check, because it needs the cluster's state or Node.js. */
function problemOf(
  view: StoreView,
  { label, syntax }: Setting,
  spec: SwarmSpec,
): string | undefined {
  const text = spec.Labels?.[label] ?? "";
  if (syntax.notation === "certificates" && !areCertificates(text))
    return "it must be certificates as PEM, without a key";
  if (syntax.notation === "secret" && view.secretByName(text) === undefined)
    return `the secret ${text} does not exist`;
  if (syntax.notation === "url" && !URL.canParse(text)) return `${text} is not ${syntax.expected}`;
  if (label !== ROUTER_LABELS.constraints) return undefined;
  const parsed = parseConstraints(routerSettings(spec).constraints);
  const hasPlace = view.nodes().some((node) => canRunRouter(node) && matchesNode(parsed, node));
  return hasPlace || routerService(view) === undefined
    ? undefined
    : "no node matches, so every route would stop";
}

function areCertificates(pem: string): boolean {
  const blocks = pem.split(/(?=-----BEGIN )/).filter((block) => block.startsWith("-----BEGIN "));
  try {
    return blocks.map((block) => new X509Certificate(block)).length > 0;
  } catch {
    return false; // the user's text is no certificate
  }
}
