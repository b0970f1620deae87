/** The warnings of a change that gives routes a certificate without its intermediates. */
import { routesOf } from "../../../shared/model/route.js";
import type { Service } from "../../../shared/model/service.js";
import type { StoreView } from "../../store/core/view.js";
import { chainWarning } from "./certificates/route-certificates.js";

export function chainWarningsOfService(view: StoreView, service: Service): string[] {
  return [...new Set(certificateSecrets(service))]
    .map((name) => chainWarning(view, name))
    .filter((warning) => warning !== undefined);
}

export function chainWarningsOfSecret(view: StoreView, name: string): string[] {
  const isUsed = view
    .services()
    .flatMap(certificateSecrets)
    .some((secret) => secret.toLowerCase() === name.toLowerCase());
  const warning = isUsed ? chainWarning(view, name) : undefined;
  return warning === undefined ? [] : [warning];
}

function certificateSecrets({ frame }: Service): string[] {
  return routesOf(frame)
    .map(({ tls }) => tls)
    .filter((tls) => tls.kind === "own")
    .map(({ secret }) => secret);
}
