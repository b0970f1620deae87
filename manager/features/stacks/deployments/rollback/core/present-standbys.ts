/** A rollback keeps the standbys of volumes as they are now, because an earlier release could end them unnoticed. */
import type { ServiceSpec } from "../../../../../../shared/docker-api/service-spec.js";
import { STANDBY } from "../../../../../../shared/model/settings/table/standby.js";
import {
  standbyLabel,
  standbyPolicyOf,
} from "../../../../../../shared/model/standby/standby-policy.js";
import { standbyObstacle } from "../../../../../../shared/model/standby-obstacle.js";
import { localVolumes } from "../../../../../../shared/model/volumes/local-volumes.js";

/** @param present the specs of the stack's services before the rollback, of which only the labels are read */
export function withPresentStandbys(
  spec: ServiceSpec,
  present: readonly Pick<ServiceSpec, "Labels">[],
): ServiceSpec {
  const { TaskTemplate: template = {} } = spec;
  const sources = localVolumes(template);
  if (sources.some((source) => standbyObstacle({ frame: spec, template }, source))) return spec;
  const asking = sources.map((source) => ({
    source,
    labels: present.find(({ Labels }) => standbyPolicyOf(Labels, source))?.Labels,
  }));
  if (asking.every(({ labels }) => labels === undefined)) return spec;

  const result = new Map(Object.entries(spec.Labels ?? {}));
  for (const { labels = {}, source } of asking) {
    for (const label of STANDBY.settings.map((setting) => standbyLabel(source, setting))) {
      const value = labels[label];
      if (value === undefined) result.delete(label);
      else result.set(label, value);
    }
  }
  return { ...spec, Labels: Object.fromEntries(result) };
}
