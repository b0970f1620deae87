/** Refuses a change of mode that would lose a registry credential. Such a change removes the service, and with it the credential. */
import type { ServiceSpec } from "../../../../../../shared/docker-api/service-spec.js";
import { FailedPreconditionError } from "../../../../../../shared/errors/cluster-error.js";
import { limitedTo } from "../../../../../../shared/model/registry-credential.js";
import { registryOfImage } from "../../../../../../shared/model/registry-host.js";
import { serviceName } from "../../../../../../shared/model/service.js";
import type { StoreView } from "../../../../../store/core/view.js";

/**
 * @param spec the spec of the service that replaces the present service
 * @throws FailedPreconditionError
 */
export function checkKeepsLogin(view: StoreView, spec: ServiceSpec): void {
  const service = view.serviceByName(serviceName(spec));
  const own = service && view.registryCredential(service.id);
  const registry = registryOfImage(spec.TaskTemplate?.ContainerSpec?.Image ?? "");
  if (own && limitedTo(registry, own) && view.registryCredential(registry) === undefined)
    throw new FailedPreconditionError(
      `a change of its mode would lose its login for ${registry}: run \`skep registry login ${registry}\`, or deploy with --with-registry-auth after \`docker login\`. If it needs no login, remove the service first`,
    );
}
