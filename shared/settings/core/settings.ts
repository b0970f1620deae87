/**
 * The table of Skep's own settings; `shared/model/settings/table/` and the features have its rows. A row
 * gives a label, a flag, a key of Compose files, the check of the value, the role, and a line of
 * `docs/reference/labels.md`.
 * Settings travel as labels, because Docker's clients drop unknown fields of a spec.
 */
import { SHARED_FEATURES } from "../../features/features.js";
import type { Group, Setting } from "../../model/settings/setting.js";
import { AVAILABILITY } from "../../model/settings/table/availability.js";
import { BACKUP } from "../../model/settings/table/backup.js";
import { CANARY } from "../../model/settings/table/canary.js";
import { FIXED_ADDRESS } from "../../model/settings/table/fixed-address.js";
import { NODE } from "../../model/settings/table/node.js";
import { OPTION } from "../../model/settings/table/option.js";
import { PRIMARY } from "../../model/settings/table/primary.js";
import { PUBLIC_ADDRESS } from "../../model/settings/table/public-address.js";
import { PUBLISH } from "../../model/settings/table/publish.js";
import { READY } from "../../model/settings/table/ready.js";
import { ROUTE } from "../../model/settings/table/route.js";
import { ROUTE_LIMITS } from "../../model/settings/table/route-limits.js";
import { ROUTER } from "../../model/settings/table/router.js";
import { CRONJOB, SCHEDULE } from "../../model/settings/table/schedule.js";
import { STANDBY } from "../../model/settings/table/standby.js";
import { TRUST } from "../../model/settings/table/trust.js";
import {
  ANONYMOUS_VOLUMES,
  DIRECTORIES,
  SHARED,
  VOLUMES,
} from "../../model/settings/table/volumes.js";
import { WATCH } from "../../model/settings/table/watch.js";

export const GROUPS: readonly Group[] = [
  ROUTE,
  ROUTE_LIMITS,
  READY,
  PRIMARY,
  SCHEDULE,
  CRONJOB,
  CANARY,
  WATCH,
  AVAILABILITY,
  ...SHARED_FEATURES.flatMap(({ settings = [] }) => settings),
  PUBLISH,
  FIXED_ADDRESS,
  VOLUMES,
  ANONYMOUS_VOLUMES,
  DIRECTORIES,
  SHARED,
  BACKUP,
  STANDBY,
  OPTION,
  ROUTER,
  TRUST,
  NODE,
  PUBLIC_ADDRESS,
];

export const SETTINGS: readonly Setting[] = GROUPS.flatMap(({ settings }) => settings);
