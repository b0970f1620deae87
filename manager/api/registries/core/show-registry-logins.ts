/** Converts the cluster's registry credentials to their form in the API, without the secrets. */
import type { RegistryAuth, RegistryLogin } from "../../../../shared/docker-api/registry.js";
import { formatTime } from "../../../../shared/model/format-time.js";
import { isRegistryHost, registryOfImage } from "../../../../shared/model/registry-host.js";
import { serviceName } from "../../../../shared/model/service.js";
import type { StoreView } from "../../../store/core/view.js";

export function showRegistryLogins(view: StoreView): readonly RegistryLogin[] {
  const services = view.services().map((service) => ({
    name: serviceName(service.frame),
    registry: registryOfImage(
      view.revision(service.id, service.revision)?.template.ContainerSpec?.Image ?? "",
    ),
  }));
  return view
    .registryCredentials()
    .filter(({ id }) => isRegistryHost(id))
    .map(({ id, auth, createdAtMs, updatedAtMs }) => ({
      Server: id,
      Username: (JSON.parse(auth) as RegistryAuth).username ?? "",
      CreatedAt: formatTime(createdAtMs),
      UpdatedAt: formatTime(updatedAtMs),
      Services: services
        .filter(({ registry }) => registry === id)
        .map(({ name }) => name)
        .toSorted(),
    }));
}
