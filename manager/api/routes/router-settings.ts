/** Validates the router's settings in the labels of a swarm spec. */
import { X509Certificate } from "node:crypto";
import { isIP } from "node:net";

import ipaddr from "ipaddr.js";

import type { SwarmSpec } from "../../../shared/docker-api/swarm-spec.js";
import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import { matchesNode, parseConstraints } from "../../../shared/model/constraint.js";
import { parseImageReference } from "../../../shared/model/image-reference.js";
import {
  canRunRouter,
  ROUTER_LABELS,
  ROUTER_MARK,
  routerSettings,
} from "../../../shared/model/router.js";
import { withStoredImage } from "../../images/core/image-use.js";
import { routerService } from "../../routes/core/claimed-routes.js";
import type { StoreView } from "../../store/core/view.js";

const EMAIL = /^[^\s@,]+@[^\s@,]+\.[^\s@,]+$/;

/**
 * @returns the spec, in which an image of the cluster has its digest: operators can push under its name
 * @throws InvalidArgumentError
 */
export function acceptRouterSettings<Spec extends SwarmSpec>(view: StoreView, spec: Spec): Spec {
  const labels = spec.Labels ?? {};
  const present = view.cluster()?.spec.Labels ?? {};
  const changed = Object.keys(labels).filter(
    (key) => key.startsWith(`${ROUTER_MARK}.`) && labels[key] !== present[key],
  );
  for (const key of changed) {
    const problem = problemOf(view, key, spec);
    if (problem !== undefined) throw new InvalidArgumentError(`invalid setting ${key}: ${problem}`);
  }
  if (!changed.includes(ROUTER_LABELS.image)) return spec;
  const { ContainerSpec } = withStoredImage(view, {
    ContainerSpec: { Image: labels[ROUTER_LABELS.image] ?? "" },
  });
  return { ...spec, Labels: { ...labels, [ROUTER_LABELS.image]: ContainerSpec?.Image ?? "" } };
}

function problemOf(view: StoreView, key: string, spec: SwarmSpec): string | undefined {
  const text = spec.Labels?.[key] ?? "";
  const unless = (isValid: boolean, problem: string): string | undefined =>
    isValid || text === "" ? undefined : problem;
  const { constraints, trustedProxies } = routerSettings(spec);
  switch (key) {
    case ROUTER_LABELS.image:
      return unless(
        !("reason" in parseImageReference(text)),
        `${text} is not the name of an image`,
      );
    case ROUTER_LABELS.constraints: {
      const parsed = parseConstraints(constraints);
      const hasPlace = view.nodes().some((node) => canRunRouter(node) && matchesNode(parsed, node));
      return unless(
        hasPlace || routerService(view) === undefined,
        "no node matches, so every route would stop",
      );
    }
    case ROUTER_LABELS.trustedProxies: {
      const wrong = trustedProxies.find((range) => !isRange(range));
      return wrong && `${wrong} is not a range of addresses, such as 10.0.0.0/16 or 192.0.2.1/32`;
    }
    case ROUTER_LABELS.acmeDirectory:
      return unless(
        URL.canParse(text) && text.startsWith("https://"),
        `${text} is not an HTTPS URL`,
      );
    case ROUTER_LABELS.acmeEmail:
      return unless(EMAIL.test(text), `${text} is not an email address`);
    case ROUTER_LABELS.acmeRoots:
      return unless(areCertificates(text), "it must be certificates as PEM, without a key");
    case ROUTER_LABELS.acmeBinding:
      return unless(view.secretByName(text) !== undefined, `the secret ${text} does not exist`);
    case ROUTER_LABELS.acmeCheck:
      return unless(text === "on" || text === "off", "it must be on or off");
    default:
      return "the router has no such setting";
  }
}

/** In the strict forms that Caddy reads. */
function isRange(text: string): boolean {
  const [, address = ""] = /^([\da-f:.]+)\/(?:0|[1-9]\d*)$/i.exec(text) ?? [];
  return isIP(address) !== 0 && ipaddr.isValidCIDR(text);
}

function areCertificates(pem: string): boolean {
  const blocks = pem.match(/-----BEGIN [^]*?-----END [^-]*-----/g) ?? [];
  try {
    return blocks.map((block) => new X509Certificate(block)).length > 0;
  } catch {
    return false; // the user's text is no certificate
  }
}
