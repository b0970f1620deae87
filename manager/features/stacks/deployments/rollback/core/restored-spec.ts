/** The spec that a rollback gives a service: that of the release, except for what is no part of a release. */
import type { Release } from "../../../../../../shared/docker-api/release.js";
import type { ServiceSpec } from "../../../../../../shared/docker-api/service-spec.js";
import type { TaskSpec } from "../../../../../../shared/docker-api/task-spec.js";
import { type Service, serviceName } from "../../../../../../shared/model/service.js";
import { CONFIG, SECRET } from "../../../../../api/lookup/core/file-kind.js";
import { withNetworkIds } from "../../../../../api/networks/core/network-changes.js";
import { type AcceptedSpec, splitSpec } from "../../../../../api/services/core/service-changes.js";
import { withStoredImage } from "../../../../../api/services/core/stored-image.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { restoredFrame } from "../../../releases/core/restored-frame.js";
import { filesToRestore } from "../../../releases/core/stack-content.js";

/** @throws ClusterError a network or an image of the cluster no longer exists */
export function restoredSpec(view: StoreView, target: Release, spec: ServiceSpec): AcceptedSpec {
  const { frame, template: released } = splitSpec(spec);
  const present = view.serviceByName(serviceName(frame));
  const template = withStoredImage(
    view,
    withNetworkIds(view, withExternalFiles(view, target, released, present)),
  );
  return { frame: restoredFrame(view, target, frame), template };
}

/** Keeps the present versions of external secrets and configs. Such a secret may have been rotated because it leaked. */
function withExternalFiles(
  view: StoreView,
  target: Release,
  template: TaskSpec,
  present: Service | undefined,
): TaskSpec {
  const { ContainerSpec: container } = template;
  if (container === undefined) return template;
  const restored = filesToRestore(view, target);
  const mounted =
    (present && view.revision(present.id, present.revision)?.template.ContainerSpec) ?? {};
  const ContainerSpec = [SECRET, CONFIG]
    .filter((kind) => kind.references(container).length > 0)
    .reduce(
      (mapped, kind) =>
        kind.mapReferences(mapped, ({ id, name }) => {
          if (restored.some(({ ID }) => ID === id)) return undefined;
          const file =
            kind.references(mounted).find((reference) => reference.name === name) ??
            kind.byName(view, name);
          return file && { id: file.id, name };
        }),
      container,
    );
  return { ...template, ContainerSpec };
}
