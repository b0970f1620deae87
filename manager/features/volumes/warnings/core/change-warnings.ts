/** All warnings about the volumes and the directories of a changed service, in the order in which users read them. */
import { type Service, serviceName } from "../../../../../shared/model/service.js";
import type { ChangedService } from "../../../../api/core/service-rules.js";
import type { StoreView } from "../../../../store/core/view.js";
import { anonymousVolumeWarnings, endedWaitWarnings } from "./anonymous-volume-warnings.js";
import { directoryWarnings, inactiveHostWarnings } from "./directory-warnings.js";
import { policyWarnings } from "./policy-warnings.js";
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

export function dryRunWarnings(before: StoreView, after: StoreView, service: Service): string[] {
  return [
    ...anonymousVolumeWarnings(before, after, service),
    ...directoryWarnings(before, after, service),
    ...inactiveHostWarnings(after, service),
  ];
}
