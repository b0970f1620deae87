/** Validates the router's settings in the labels of a swarm spec. */
import { X509Certificate } from "node:crypto";

import type { SwarmSpec } from "../../../shared/docker-api/swarm-spec.js";
import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import { matchesNode, parseConstraints } from "../../../shared/model/constraint.js";
import { canRunRouter } from "../../../shared/model/node.js";
import { labelsProblem } from "../../../shared/model/settings/check-labels.js";
import type { Setting } from "../../../shared/model/settings/setting.js";
import {
  ROUTER,
  ROUTER_LABELS,
  routerSettings,
} from "../../../shared/model/settings/table/router.js";
import { withStoredImage } from "../../features/images/core/image-use.js";
import { checkDnsSettings } from "../../features/routes/check-dns-challenges.js";
import { routerService } from "../../features/routes/core/claimed-routes.js";
import { checkFloatingAddresses } from "../../features/routes/floating/core/check-floating.js";
import type { StoreView } from "../../store/core/view.js";

/**
 * @returns the spec, in which an image of the cluster has its digest: operators can push under its name
 * @throws InvalidArgumentError
 */
export function acceptRouterSettings<Spec extends SwarmSpec>(view: StoreView, spec: Spec): Spec {
  const labels = spec.Labels ?? {};
  const present = view.cluster()?.spec.Labels ?? {};
  const changed = Object.fromEntries(
    Object.entries(labels).filter(([key, text]) => text !== present[key]),
  );
  const invalid = labelsProblem("cluster", changed);
  if (invalid !== undefined) throw new InvalidArgumentError(invalid);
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
