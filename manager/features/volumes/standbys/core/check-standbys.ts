/** Checks the standbys in the labels of a service, in the state after a client's change. */
import { InvalidArgumentError } from "../../../../../shared/errors/cluster-error.js";
import { type Service, serviceName } from "../../../../../shared/model/service.js";
import { valueProblem } from "../../../../../shared/model/settings/setting.js";
import { shortened } from "../../../../../shared/model/settings/syntax.js";
import { STANDBY } from "../../../../../shared/model/settings/table/standby.js";
import { STANDBY_FORMAT } from "../../../../../shared/model/standby/replication.js";
import {
  refusesStandby,
  standbyLabel,
  standbyPolicyOf,
  standbySources,
} from "../../../../../shared/model/standby/standby-policy.js";
import {
  type MountingService,
  standbyObstacle,
} from "../../../../../shared/model/standby-obstacle.js";
import { VolumeIndex } from "../../../../scheduling/volumes/core/lookup/volume-index.js";
import { mountOf } from "../../../../scheduling/volumes/core/model/distributed.js";
import { borrowsVolumes, sourcesOf } from "../../../../scheduling/volumes/core/model/mounts.js";
import { checkReadableByManagers } from "../../../../store/core/manager-formats.js";
import type { StoreView } from "../../../../store/core/view.js";

/** Each volume is compared with those of other services, and costs its hosts a snapshot in each round. */
const STANDBYS_MAX = 256;

/**
 * Of other services, only those that mount the same volume are considered, and not their labels: a deployment changes
 * one service after another.
 * @throws InvalidArgumentError, FailedPreconditionError
 */
export function checkStandbys(view: StoreView, service: Service, before?: Service): void {
  if (borrowsVolumes(service)) return;
  const labelled = standbySources(service.frame.Labels);
  if (labelled.length > STANDBYS_MAX)
    throw new InvalidArgumentError(
      `a service can have standbys for ${STANDBYS_MAX} volumes, not ${labelled.length}`,
    );
  for (const source of labelled) checkLabels(service, source);
  const asked = labelled.filter((source) => standbyPolicyOf(service.frame.Labels, source));
  for (const source of asked) {
    const isNew = standbyPolicyOf(before?.frame.Labels, source) === undefined;
    const reason = refusalReason(view, service, source, { isNew });
    if (reason !== undefined)
      throw new InvalidArgumentError(
        `volume "${shortened(source)}" cannot have a standby, because ${reason}`,
      );
  }
  if (asked.length > 0) checkReadableByManagers(view, STANDBY_FORMAT);
  for (const source of sourcesOf(view, service)) checkJoins(view, service, source, before);
}

function checkLabels({ frame: { Labels = {} } }: Service, source: string): void {
  if (source === "")
    throw new InvalidArgumentError(
      `the labels of a standby have the form ${STANDBY.labelPrefix}.SETTING, such as ${STANDBY.labels.enabled}=true`,
    );
  for (const setting of STANDBY.settings) {
    const label = standbyLabel(source, setting);
    const problem = valueProblem(setting, Labels[label]);
    if (problem !== undefined)
      throw new InvalidArgumentError(`invalid label ${shortened(label)}: ${problem}`);
  }
  const main = standbyLabel(source, STANDBY.rows.enabled);
  if (Labels[main] === undefined)
    throw new InvalidArgumentError(`a standby needs the label ${shortened(main)}=true`);
}

function refusalReason(
  view: StoreView,
  service: Service,
  source: string,
  { isNew }: { readonly isNew: boolean },
): string | undefined {
  // A rollback keeps the labels, also if its revision lacks the volume.
  if (mountOf(view, service, source) === undefined)
    return isNew ? `${serviceName(service.frame)} does not mount it` : undefined;
  const own = standbyObstacle(withTemplate(view, service), source);
  if (own !== undefined) return own;
  for (const other of sourcesOf(view, service)) {
    const together = `it is used together with volume "${other}"`;
    if (refusesStandby(service.frame.Labels, other)) return `${together}, which has opted out`;
    const reason = standbyObstacle(withTemplate(view, service), other);
    if (reason !== undefined) return `${together}, which cannot have one: ${reason}`;
  }
  return (isNew ? otherUsers(view, service, source) : [])
    .map((other) => standbyObstacle(withTemplate(view, other), source))
    .find((reason) => reason !== undefined);
}

/** Refuses a change by which the service would disable the standby that another service has asked for. */
function checkJoins(view: StoreView, service: Service, source: string, before?: Service): void {
  const asking = otherUsers(view, service, source).find(({ frame }) =>
    standbyPolicyOf(frame.Labels, source),
  );
  if (asking === undefined) return;
  const reason = standbyObstacle(withTemplate(view, service), source);
  const hadObstacle =
    before !== undefined &&
    sourcesOf(view, before).includes(source) &&
    standbyObstacle(withTemplate(view, before), source) !== undefined;
  if (reason !== undefined && !hadObstacle)
    throw new InvalidArgumentError(
      `service ${serviceName(asking.frame)} asks for a standby of volume "${source}", which would be impossible, because ${reason}; remove the standby first`,
    );
}

function otherUsers(view: StoreView, service: Service, source: string): Service[] {
  return view
    .index(VolumeIndex)
    .servicesOf(source)
    .filter((other) => other.id !== service.id && sourcesOf(view, other).includes(source));
}

function withTemplate(view: StoreView, { frame, id, revision }: Service): MountingService {
  return { frame, template: view.revision(id, revision)?.template ?? {} };
}
