/** Keeps users from changing one-off tasks, and from giving a service their label. */
import { InvalidArgumentError } from "../../../../shared/errors/cluster-error.js";
import { isOneOff, ONE_OFF_LABEL } from "../../../../shared/model/one-off.js";
import { type Service, serviceName } from "../../../../shared/model/service.js";
import type { StoreView } from "../../../store/core/view.js";
import { findRecord } from "../../../store/records/core/read-records.js";

/** @throws InvalidArgumentError */
export function checkOneOff(
  view: StoreView,
  { frame, id }: Service,
  before: Service | undefined,
): void {
  const hasRecord = findRecord(view, "one-off", id) !== undefined;
  if (hasRecord && before !== undefined)
    throw new InvalidArgumentError(
      `${serviceName(frame)} is a one-off task, which can only be removed`,
    );
  if (!hasRecord && isOneOff(frame))
    throw new InvalidArgumentError(`the label ${ONE_OFF_LABEL} marks the tasks of \`skep run\``);
}
