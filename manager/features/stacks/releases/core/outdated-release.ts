/** Finds the volumes of a release whose data has moved elsewhere since, so that a rollback would return to outdated data. */
import type { Release } from "../../../../../shared/docker-api/release.js";
import type { ServiceSpec } from "../../../../../shared/docker-api/service-spec.js";
import { FailedPreconditionError } from "../../../../../shared/errors/cluster-error.js";
import { serviceName } from "../../../../../shared/model/service.js";
import { outdatedVolumes } from "../../../../scheduling/volumes/core/outdated-volumes.js";
import { servicesOf } from "../../../../store/core/stack-services.js";
import type { StoreView } from "../../../../store/core/view.js";
import { releasesOf } from "../../../../store/records/core/read-releases.js";
import { runsOnce } from "./migrations.js";
import { restoredFrame } from "./restored-frame.js";

/**
 * @param released the specs of the target
 * @returns a sentence for each volume that lacks later writes
 */
export function outdatedVolumesOfRelease(
  view: StoreView,
  target: Release,
  released: readonly ServiceSpec[],
  atMs: number,
): string[] {
  const migrations = target.Services.filter(({ RunsOnce }) => RunsOnce).map(({ Name }) => Name);
  const specs = released
    .filter((spec) => !migrations.includes(serviceName(spec)))
    .map(({ TaskTemplate: template = {}, ...frame }) => ({
      frame: restoredFrame(view, target, frame),
      template,
    }));
  // The data may have moved to a service that was removed again since.
  const former = releasesOf(view, target.Stack)
    .flatMap(({ Services }) => Services)
    .filter(({ RunsOnce }) => RunsOnce !== true)
    .map(({ Name }) => Name);
  const present = servicesOf(view, target.Stack)
    .filter((service) => !runsOnce(view, service))
    .map(({ frame }) => serviceName(frame));
  const services = [...new Set([...former, ...present])];
  return outdatedVolumes(view, { specs, services, specsAtMs: Date.parse(target.StartedAt) }, atMs);
}

export class OutdatedReleaseError extends FailedPreconditionError {
  constructor({ Number: number, Stack: stack }: Release, outdated: readonly string[]) {
    const lines = [
      `stack ${stack} has moved its data since release ${number}, so the rollback has changed nothing:`,
      ...outdated.map((sentence) => `  ${sentence}`),
      "To keep the present data, deploy the earlier code with the present volumes, or choose a later release.",
      "To return to the earlier data, repeat the rollback with --allow-outdated-volumes. No volume is removed.",
    ];
    super(lines.join("\n"));
  }
}
