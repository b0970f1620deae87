/** All warnings about the volumes and the directories of a changed service, in the order in which users read them. */
import { type Service, serviceName } from "../../../../../shared/model/service.js";
import { standbyNotice } from "../../../../../shared/plan-text/new-standbys.js";
import type { AnsweredRequest, ChangedService } from "../../../../api/core/service-rules.js";
import { sourcesOf } from "../../../../scheduling/volumes/core/model/mounts.js";
import type { StoreView } from "../../../../store/core/view.js";
import { anonymousVolumeWarnings, endedWaitWarnings } from "./anonymous-volume-warnings.js";
import { directoryWarnings, inactiveHostWarnings } from "./directory-warnings.js";
import { policyWarnings } from "./policy-warnings.js";
import { planStandbys } from "./standby-plan.js";
import { volumeOptionWarnings } from "./volume-option-warnings.js";
import { volumeWarnings } from "./volume-warnings.js";

export function dataWarnings(view: StoreView, { before, service }: ChangedService): string[] {
  const name = serviceName(service.frame);
  return [
    ...volumeWarnings(view, service.id),
    ...endedWaitWarnings(view, service, before),
    ...policyWarnings(view, before ? [before] : []),
    ...volumeOptionWarnings(view, service, before).map((text) => `${name}: ${text}`),
  ];
}

/** The plan of a stack says the same once for all of its services. */
export function requestWarnings(view: StoreView, { after, before }: AnsweredRequest): string[] {
  if (sourcesOf(view, after).length === 0) return [];
  const others = view.services().filter(({ id }) => id !== after.id);
  const change = { before: before ? [...others, before] : others, changed: [after] };
  const { gained, warnings } = planStandbys(view, change);
  return [...(gained ? [standbyNotice(gained)] : []), ...warnings];
}

export function dryRunWarnings(before: StoreView, after: StoreView, service: Service): string[] {
  return [
    ...anonymousVolumeWarnings(before, after, service),
    ...directoryWarnings(before, after, service),
    ...inactiveHostWarnings(after, service),
  ];
}
