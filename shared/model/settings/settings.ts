/**
 * The table of Skep's own settings; `table/` and the features have its rows, by subject. A row gives a
 * label, a flag, a key of Compose files, the check of the value, the role, and a line of
 * `docs/reference/labels.md`.
 * Settings travel as labels, because Docker's clients drop unknown fields of a spec.
 */
import { SHARED_FEATURES } from "../../features/features.js";
import type { Group, Setting } from "./setting.js";
import { AVAILABILITY } from "./table/availability.js";
import { BACKUP } from "./table/backup.js";
import { CANARY } from "./table/canary.js";
import { NODE } from "./table/node.js";
import { OPTION } from "./table/option.js";
import { PRIMARY } from "./table/primary.js";
import { PUBLIC_ADDRESS } from "./table/public-address.js";
import { PUBLISH } from "./table/publish.js";
import { READY } from "./table/ready.js";
import { ROUTE } from "./table/route.js";
import { ROUTE_LIMITS } from "./table/route-limits.js";
import { ROUTER } from "./table/router.js";
import { CRONJOB, SCHEDULE } from "./table/schedule.js";
import { TRUST } from "./table/trust.js";
import { ANONYMOUS_VOLUMES, DIRECTORIES, SHARED, VOLUMES } from "./table/volumes.js";
import { WATCH } from "./table/watch.js";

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
  VOLUMES,
  ANONYMOUS_VOLUMES,
  DIRECTORIES,
  SHARED,
  BACKUP,
  OPTION,
  ROUTER,
  TRUST,
  NODE,
  PUBLIC_ADDRESS,
];

export const SETTINGS: readonly Setting[] = GROUPS.flatMap(({ settings }) => settings);
