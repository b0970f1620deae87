/** A privileged service that no host allows is not refused, because a host may consent while the deployment waits. */
import type { ServiceSpec } from "../../../../../../shared/docker-api/service-spec.js";
import {
  containerOptions,
  privilegedOption,
} from "../../../../../../shared/model/container-options.js";
import { serviceName } from "../../../../../../shared/model/service.js";
import type { StoreView } from "../../../../../store/core/view.js";

export function consentWarnings(view: StoreView, specs: readonly ServiceSpec[]): string[] {
  if (view.nodes().some(({ description }) => description?.ContainerOptions?.Privileged === true))
    return [];
  const warnings: string[] = [];
  for (const spec of specs) {
    const option = privilegedOption(containerOptions(spec.TaskTemplate?.ContainerSpec));
    if (option !== undefined)
      warnings.push(
        `${serviceName(spec)} cannot start, because no host consents to ${option}: add \`privileged-tasks: allow\` to /etc/skep/skepd.yaml on a host, and restart skepd there`,
      );
  }
  return warnings;
}
